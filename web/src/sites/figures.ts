import { count, unknown } from '../lib/format';
import type { Curve } from '../lib/history.svelte';
import type { OwnSchemas } from '../lib/proxies.svelte';

export type PoolStatus = OwnSchemas['UpstreamPoolStatus'];
export type PoolServer = OwnSchemas['UpstreamServerStatus'];

/** A latency of 0 means that there was no request. */
export function latency(seconds: number): string {
  if (!seconds) return unknown;
  if (seconds < 0.0001) return '<0.1 ms';
  return seconds < 1 ? `${(seconds * 1000).toFixed(seconds < 0.01 ? 1 : 0)} ms` : `${seconds.toFixed(1)} s`;
}

export const perSecond = (rate: number) => (rate && rate < 100 ? rate.toFixed(rate < 0.1 ? 2 : 1) : count(rate));

export const serves = (server: PoolServer) => server.alive && server.share > 0;

/** The counts of each whole minute. */
export function curveOf(history: OwnSchemas['TrafficMinute'][] | null, measure: 'requests' | 'errors'): Curve | undefined {
  const whole = history?.slice(0, -1) ?? [];
  const times = whole.map(({ start }) => Date.parse(start) / 1000);
  const values = whole.map((minute) => minute[measure]);
  if (whole.length < 2) return undefined;
  return { from: Math.min(...times), to: Math.max(...times), times, values, peak: Math.max(...values) };
}
