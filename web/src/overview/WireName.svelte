<script lang="ts">
  import { troubled } from '../lib/services';
  import { healthWords } from '../ui/words';
  import type { Wire } from './wires';

  let { wire, x, y }: { wire: Wire; x: number; y: number } = $props();
</script>

{#if troubled(wire)}<use class={wire.health} href="#{wire.health}" x={x - 17} y={y - 10} width="12" height="12" />{/if}
<a href={wire.link} aria-label="{wire.name} {wire.note}: {healthWords[wire.health]}">
  <text {x} {y}><tspan class="m b">{wire.name}</tspan> <tspan class="q" dx="4">{wire.note}</tspan></text>
</a>
