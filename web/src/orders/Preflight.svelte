<script lang="ts">
  import Checks from '../actions/Checks.svelte';
  import { reasonText } from '../lib/reasons';
  import Text from '../ui/Text.svelte';
  import { t } from './words';

  let { checks, error }: { checks?: { ok: boolean; text: string }[]; error?: string } = $props();
</script>

<div aria-live="polite">
  {#if checks}<Checks {checks} />
  {:else if error}<p class="bad"><b>{t.refused}</b> <Text text={reasonText(error)} /></p>
  {:else}<p class="muted">{t.checking}</p>{/if}
</div>

<style>
  /* The height of three checks, so the buttons stay where they are. */
  div {
    min-height: 94px;
    overflow-wrap: anywhere;
  }
</style>
