<!-- @component The sentence at the top of a screen, which is its h1. The children are paragraphs. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { clock } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import type { Health } from '../lib/services';
  import { holdHeight } from './hold';
  import Shape from './Shape.svelte';
  import Text from './Text.svelte';
  import { healthWords, silence } from './words';

  interface Props {
    health: Health;
    title: string;
    /** Its subject doesn't depend on the director. */
    standalone?: boolean;
    children?: Snippet;
    actions?: Snippet;
  }
  let { health, title, standalone = false, children, actions }: Props = $props();
  const stale = $derived(live.stale && !standalone);
  const id = $props.id();
</script>

<section class="verdict is-{stale ? 'down' : health}" aria-labelledby={id} {@attach holdHeight}>
  <div class="verdict-in">
    <Shape health={stale ? 'unknown' : health} label={stale ? undefined : healthWords[health]} />
    <h1 {id} aria-live="polite" aria-atomic="true">
      <Text text={stale ? silence.title(live.name, clock(live.now)) : title} />
    </h1>
    {#if stale}
      <p><Text text={silence.last(title)} /></p>
      <p><Text text={live.refusal || silence.advice} /></p>
    {:else}
      {@render children?.()}
    {/if}
    {#if actions}<div class="do">{@render actions()}</div>{/if}
  </div>
</section>

<style>
  /* Room for a problem, so that the page stays in place when one comes. */
  section {
    display: grid;
    align-items: safe center;
    overflow-y: auto;
    padding-block: 0;
    min-height: 106px;
    color: var(--ink);
  }
  .verdict-in {
    padding-block: var(--s4);
  }
  section:global([data-tight]) .verdict-in {
    padding-block: var(--s1);
    font: var(--t-table) / 17px var(--sans);

    h1 {
      font-size: 17px;
      line-height: 22px;
    }
    :global(.h) {
      margin-top: 2px;
    }
  }
  @media (max-width: 1000px) {
    section {
      min-height: 136px;
    }
  }
  @media (max-width: 720px) {
    section {
      min-height: 184px;
    }
  }
  .do:not(:has(:global(*))) {
    display: none;
  }
</style>
