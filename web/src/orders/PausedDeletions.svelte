<!-- @component The two ways to end a pause of deletions. -->
<script lang="ts">
  import { t } from '../actions/words';
  import type { Schemas } from '../lib/api';
  import { live } from '../lib/live.svelte';
  import { session } from '../lib/session.svelte';
  import DeletionsDialog from './DeletionsDialog.svelte';
  import type { Pause } from './orders.svelte';

  let { problem }: { problem: Schemas['Problem'] } = $props();

  // The dialog keeps its subject, whatever happens meanwhile.
  let asked = $state.raw<Pause>();
  function ask(confirm: boolean) {
    const { machine = '', tree = '', count } = problem.values ?? {};
    asked = { machine, tree, files: Number(count), confirm };
  }
</script>

{#if session.may('administer')}
  <button class="btn main" disabled={live.stale} onclick={() => ask(false)}>{t.bringBack}…</button>
  <button class="btn" disabled={live.stale} onclick={() => ask(true)}>{t.deleteAll}…</button>
{/if}
{#if asked}
  <DeletionsDialog pause={asked} onclose={() => (asked = undefined)} />{/if}
