<!-- @component A wire's servers, to the right of x and centred on y. -->
<script lang="ts">
  import { fitted, type Health } from '../lib/services';
  import { markGrid } from './geometry';

  let { marks, x, y, room }: { marks: Health[]; x: number; y: number; room: number } = $props();
  const { rows, pitch, size, columns, shown } = $derived(markGrid(marks.length, room));
</script>

<g transform="translate({x} {y - size / 2 - ((rows - 1) * pitch) / 2})">
  {#each fitted(marks, shown) as health, i (i)}
    <use
      class={health}
      href="#{health}"
      x={(i % columns) * pitch}
      y={Math.floor(i / columns) * pitch}
      width={size}
      height={size}
    />
  {/each}
</g>
{#if shown < marks.length}<text class="q" x={x + columns * pitch + 3} y={y + 4}>+{marks.length - shown}</text>{/if}
