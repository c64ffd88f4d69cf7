<!-- @component Says that the director is silent, on screens without a banner. It sticks to the window's edge, so nothing moves. -->
<script lang="ts">
  import { clock } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import Shape from '../ui/Shape.svelte';
  import Text from '../ui/Text.svelte';
  import { silence } from '../ui/words';
</script>

<section class="verdict is-down" role="alert">
  <div class="verdict-in">
    <Shape health="unknown" />
    <p class="as-h1">{silence.title(live.name, clock(live.now))}</p>
    <p><Text text={live.refusal || silence.advice} /></p>
  </div>
</section>

<style>
  section {
    position: sticky;
    bottom: 0;
    z-index: 2;
  }
  :global(.content:has(.verdict h1)) ~ section {
    display: none;
  }
</style>
