<!-- @component The two ways to end a pause of deletions. -->
<script lang="ts">
  import { t } from '../actions/words';
  import type { Schemas } from '../lib/api';
  import { live } from '../lib/live.svelte';
  import { session } from '../lib/session.svelte';
  import type { Pause } from './orders.svelte';

  let { problem, onask }: { problem: Schemas['Problem']; onask: (pause: Pause) => void } = $props();

  function ask(confirm: boolean) {
    const { machine = '', tree = '', count } = problem.values ?? {};
    onask({ machine, tree, files: Number(count), confirm });
  }
</script>

{#if session.may('administer')}
  <button class="btn main" disabled={live.stale} onclick={() => ask(false)}>{t.bringBack}…</button>
  <button class="btn" disabled={live.stale} onclick={() => ask(true)}>{t.deleteAll}…</button>
{/if}
