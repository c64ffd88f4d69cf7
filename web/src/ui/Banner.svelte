<!-- @component The sentence at the top of a screen, which is its h1. The children are paragraphs. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { live } from '../lib/live.svelte';
  import type { Health } from '../lib/services';
  import Shape from './Shape.svelte';
  import Text from './Text.svelte';
  import { healthWords } from './words';

  let { health, title, children, actions }: { health: Health; title: string; children?: Snippet; actions?: Snippet } = $props();
</script>

<section class="verdict is-{live.stale ? 'unknown' : health}">
  <div class="verdict-in">
    <Shape {health} label={healthWords[health]} />
    <h1 aria-live="polite" aria-atomic="true"><Text text={title} /></h1>
    {@render children?.()}
    {#if actions}<div class="do">{@render actions()}</div>{/if}
  </div>
</section>
