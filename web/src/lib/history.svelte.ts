import { untrack } from 'svelte';
import { answer, api, type Schemas } from './api';
import { live } from './live.svelte';
import type { paths } from './openapi';
import { poll } from './poll.svelte';

type Query = paths['/v1/history']['get']['parameters']['query'];
export type Measure = 'active' | 'connections_per_second' | 'packets_in_per_second' | 'bytes_in_per_second' | 'cpu' | 'memory';

/** One measure over time. All curves of one answer share `from` and `to`. Times are in seconds. */
export interface Curve {
  from: number;
  to: number;
  times: number[];
  values: number[];
  peak: number;
}

const step = 10;

/** The last hour of what the query names, or less if the director is younger. */
export function lastHour(query: () => Query) {
  const wanted = $derived(JSON.stringify(query()));
  let asked = $state(untrack(() => wanted));
  // While a table scrolls, wait until it rests.
  $effect(() => {
    const next = wanted;
    const timer = setTimeout(() => (asked = next), 150);
    return () => clearTimeout(timer);
  });

  const history = poll(async () => {
    const { series } = await answer(api.GET('/v1/history', { params: { query: JSON.parse(asked) as Query } }));
    return curvesOf(series ?? [], live.now / 1000 - 2 * step);
  }, step);

  /** The name is a server's, a service's or a machine's. Without one: the total. */
  return (measure: Measure, name = '') => history.value?.get(`${measure} ${name}`);
}

function curvesOf(series: Schemas['MonitorSeries'][], earliestEnd: number): Map<string, Curve> {
  const from = Math.min(...series.map(({ times }) => times?.[0] ?? Infinity));
  const to = Math.max(earliestEnd, ...series.map(({ times }) => times?.at(-1) ?? 0));
  const curves = new Map<string, Curve>();
  for (const { server, service, machine, times, values: measures } of series) {
    if (!times || times.length < 2) continue;
    for (const [measure, values] of Object.entries(measures ?? {})) {
      curves.set(`${measure} ${server ?? service ?? machine ?? ''}`, { from, to, times, values, peak: Math.max(...values) });
    }
  }
  return curves;
}

/** Maps one range onto another. */
export const scale = (from: number, to: number, start: number, end: number) => (value: number) =>
  Math.round((start + ((value - from) / (to - from || 1)) * (end - start)) * 10) / 10;

/** SVG paths of a curve and of the area below it. Both are broken where steps are missing. */
export function pathsOf({ times, values }: Curve, x: (time: number) => number, y: (value: number) => number) {
  let [line, area] = ['', ''];
  times.forEach((time, i) => {
    const point = `${x(time)} ${y(values[i] ?? 0)}`;
    const starts = time - (times[i - 1] ?? 0) > step;
    const ends = (times[i + 1] ?? Infinity) - time > step;
    line += (starts ? 'M' : 'L') + point;
    area += `${starts ? `M${x(time)} ${y(0)}` : ''}L${point}${ends ? `V${y(0)}Z` : ''}`;
  });
  return { line, area };
}
