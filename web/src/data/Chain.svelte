<!-- @component Backups over time, each on its base, and below them the stretch that the binary logs cover. -->
<script lang="ts">
  import type { Schemas } from '../lib/api';
  import { size } from '../lib/format';
  import { scale } from '../lib/history.svelte';
  import { live } from '../lib/live.svelte';
  import TimeAxis from '../ui/TimeAxis.svelte';
  import { bricksOf } from './chain';
  import { t, terms } from './words';

  let { backups }: { backups: Schemas['BackupPartState'] } = $props();

  const [ground, letter] = [136, 6.6];
  let width = $state(900);
  const bricks = $derived(bricksOf(backups.recent_backups ?? []));
  const pitch = $derived(ground / Math.max(4.25, ...bricks.map(({ level }) => level + 1)));
  const to = $derived(Math.max(live.now, ...bricks.map(({ from }) => from)));
  const from = $derived(Math.min(to - 1000, ...bricks.map(({ from }) => from)));
  const x = (time: number) => scale(from, to, 1, width - 4)(Math.max(from, Math.min(time, to)));
</script>

<div class="head">
  <h2>{t.chain} <small>{bricks.length < backups.backups ? t.newestOnly(bricks.length) : t.chainHint}</small></h2>
  <span class="legend"><span><i></i>{t.needed}</span></span>
</div>
<div bind:clientWidth={width}>
  <svg class="chart" viewBox="0 0 {width} {ground + 54}" role="img" aria-label={t.chain}>
    <TimeAxis {from} {to} left={1} right={width - 4} y={ground + 48} />
    {#each bricks as { backup, level, from, to } (backup.id)}
      {const length = $derived(Math.max(3, x(to) - x(from) - 2))}
      {const labels = $derived([`${terms[backup.kind] ?? backup.kind} ${size(backup.bytes)}`, size(backup.bytes)])}
      <g transform="translate({x(from)} {ground + 2 - (level + 1) * pitch})">
        <title>{backup.id}</title>
        <rect class={{ needed: to === Infinity, broken: backup.broken }} width={length} height={Math.max(1, pitch - 2)} />
        {#if pitch > 16}<text class={{ b: !level }} x="7" y={pitch / 2 + 3}>
            {labels.find((label) => label.length * letter + 12 < length)}
          </text>{/if}
      </g>
    {/each}
    {#if backups.restore_from && backups.restore_until}
      <path class="logs" d="M{x(Date.parse(backups.restore_from))} {ground + 10}H{x(Date.parse(backups.restore_until))}" />
      <text class="e" x={width - 4} y={ground + 27}>{t.logs}</text>
    {/if}
  </svg>
</div>

<style>
  rect {
    fill: var(--raised);
    stroke: var(--edge);
  }
  .needed {
    fill: var(--accent-tint);
    stroke: var(--accent);
  }
  .broken {
    stroke: var(--bad);
    stroke-dasharray: 3 2;
  }
  .logs {
    stroke: var(--ink-2);
    stroke-width: 3;
  }
  i {
    height: 10px;
    background: var(--accent-tint);
    border: 1px solid var(--accent);
  }
</style>
