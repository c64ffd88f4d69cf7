<!-- @component The preflight of the chosen instance, and the button that moves it. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { isMaster } from '../lib/directors';
  import { live } from '../lib/live.svelte';
  import { session } from '../lib/session.svelte';
  import Checks from './Checks.svelte';
  import MoveDialog from './MoveDialog.svelte';
  import { preflight } from './preflight';
  import { t } from './words';

  let { router }: { router: Schemas['RouterStatus'] } = $props();
  const back = $derived(!!router.stands_back);
  // The dialog keeps its direction, whatever happens meanwhile.
  let asked = $state<'away' | 'back'>();
</script>

<section class="panel">
  <div class="head"><h2>{(back ? t.back : t.move)(router.name)}</h2></div>
  {#if back || isMaster(router)}
    <Checks checks={preflight(router, back)} />
    {#if session.may('operate')}
      <button class="btn main" disabled={live.stale} onclick={() => (asked = back ? 'back' : 'away')}>
        {back ? t.backButton : t.moveButton}…
      </button>
    {/if}
  {:else}
    <p class="muted">{t.notMaster}</p>
  {/if}
</section>
{#if asked}<MoveDialog {router} back={asked === 'back'} onclose={() => (asked = undefined)} />{/if}
