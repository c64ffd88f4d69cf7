<!-- @component Says that the director is silent. It sticks to the window's edge, so nothing moves and it is always in sight. -->
<script lang="ts">
  import { clock } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { t } from './words';
</script>

<section class="verdict is-down" role="alert">
  <div class="verdict-in">
    <Shape health="unknown" />
    <p class="as-h1">{t.noWord(live.name, clock(live.now))}</p>
    {#if live.status}<p>{t.old}</p>{/if}
    <p><Text text={t.check} /></p>
  </div>
</section>

<style>
  section {
    position: sticky;
    bottom: 0;
    z-index: 2;
  }
</style>
