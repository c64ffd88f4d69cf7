<!-- @component The last hour of each server. The busiest are named at the ends of their lines. -->
<script lang="ts">
  import { sentenceOf, timeOf } from '../events/entries';
  import type { Schemas } from '../lib/api';
  import { count } from '../lib/format';
  import { lastHour, pathsOf, scale } from '../lib/history.svelte';
  import type { Service } from '../lib/services';
  import Pick from '../ui/Pick.svelte';
  import TimeAxis from '../ui/TimeAxis.svelte';
  import { t as common } from '../ui/words';
  import { t } from './words';

  let { service, events }: { service: Service; events: Schemas['Event'][] } = $props();

  const [left, top, bottom, labelHeight, mostLabels] = [48, 24, 178, 14, 11];
  const mostPoints = 100_000; // the API's limit
  const history = lastHour(() => ({
    service: [service.key],
    servers: true,
    steps: Math.min(360, Math.floor(mostPoints / (service.servers.length + 10))),
  }));
  let measure = $state<'active' | 'connections_per_second'>('connections_per_second');
  let width = $state(850);
  const right = $derived(width - 76);

  const lines = $derived(
    service.servers
      .flatMap(({ key, ip, traffic }) => {
        const curve = history(measure, key);
        // A server that left the pool has no figure any more.
        return curve
          ? {
              curve,
              name: ip.replace(/.*(?=[.:])/, ''),
              last: curve.values.at(-1) ?? 0,
              ended: !traffic || (curve.times.at(-1) ?? 0) < curve.to - 10,
            }
          : [];
      })
      .sort((a, b) => b.last - a.last),
  );
  const gridStep = $derived.by(() => {
    const least = Math.max(1, ...lines.map(({ curve }) => curve.peak / 4));
    const power = 10 ** Math.floor(Math.log10(least));
    return power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
  });
  const y = $derived(scale(0, 4 * gridStep, bottom, top));

  // Each name goes below the one before, and leaves room for those after it.
  const labels = $derived.by(() => {
    let at = -Infinity;
    return lines.slice(0, mostLabels).map((line, i, all) => {
      at = Math.min(Math.max(y(line.last), at + labelHeight), bottom - (all.length - 1 - i) * labelHeight);
      return { ...line, at };
    });
  });
</script>

<section bind:clientWidth={width}>
  <div class="head">
    <h2>{t.chart} <small>{t.perServer}</small></h2>
    <Pick label={t.show} options={{ connections_per_second: t.fresh, active: t.active }} bind:value={measure} />
  </div>
  <svg class="chart" viewBox="0 0 {width} 202" role="img" aria-label="{t.chart} {t.perServer}">
    {#each [0, 1, 2, 3, 4] as step (step)}
      <path class="grid" d="M{left} {y(step * gridStep)}H{right}" />
      <text class="e" x={left - 7} y={y(step * gridStep) + 4}>{count(step * gridStep)}</text>
    {/each}
    {#if lines[0]}
      {const { from, to } = $derived(lines[0].curve)}
      {const x = $derived(scale(from, to, left, right))}
      <TimeAxis from={from * 1000} to={to * 1000} {left} {right} y={196} />
      {const marked = $derived(
        events.filter((e) => ['server', 'override'].includes(e.kind) && timeOf(e) >= from * 1000 && timeOf(e) <= to * 1000),
      )}
      {#each marked as event, i (i)}
        {const at = $derived(x(timeOf(event) / 1000))}
        <path class="when" d="M{at} {top - 6}V{bottom}"><title>{sentenceOf(event)}</title></path>
        {#if i === marked.length - 1}<text class={{ e: at > width / 2 }} x={at} y={top - 10}>
            {sentenceOf({ ...event, reason: '' })}
          </text>{/if}
      {/each}
      {#each lines as { curve }, i (i)}<path class={['l', { main: !i }]} d={pathsOf(curve, x, y).line} />{/each}
      {#each labels as { name, last, ended, at }, i (i)}
        <text class={{ b: !i }} x={right + 8} y={at + 4}>{name}<tspan dx="8">{count(ended ? undefined : last)}</tspan></text>
      {/each}
    {:else}
      <text class="c" x={width / 2} y="86">{common.noHistory}</text>
    {/if}
  </svg>
</section>
