<!-- @component Says why there is no button. The command follows it. -->
<script lang="ts">
  import Text from '../ui/Text.svelte';
  import type { Agent } from './orders.svelte';
  import { t } from './words';

  let { agent, kinds }: { agent?: Agent; kinds: string } = $props();
</script>

{#if agent}
  <p><Text text={t.notAllowed(agent.machine)} /></p>
  <p><code><b>allow {kinds}</b></code></p>
  <p>{t.orRun}</p>
{:else}<p>{t.noAgent}</p>{/if}
