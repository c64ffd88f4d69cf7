import { count, mbit } from '../lib/format';
import { live } from '../lib/live.svelte';
import type { Server, Service } from '../lib/services';
import { t } from './words';

const rate = (value?: number, service?: Service) => count(live.rate(value, service));

/** The figures of the services' table, in ipvsadm's order. */
export const figures = [
  { name: 'active', field: 'active', format: count, look: 'n w-72 only-wide' },
  { name: 'inactive', field: 'inactive', format: count, look: 'n w-72 only-widest' },
  { name: 'fresh', field: 'connections_per_second', format: rate, look: 'n w-72' },
  { name: 'packets', field: 'packets_in_per_second', format: rate, look: 'n w-96 only-widest' },
  {
    name: 'mbit',
    field: 'bytes_in_per_second',
    format: (value?: number, service?: Service) => mbit(live.rate(value, service)),
    look: 'n w-72 only-wide',
  },
] as const;

/** "3", or "0 of 3" if the weight in force is not the configured one. weight_by_load may scale that up in the whole pool. */
export function weightOf({ status, weight }: Server) {
  if (!status) return count(weight);
  const { by_load, weight_configured } = status;
  const full = weight && by_load ? (weight_configured * by_load.weight_full) / by_load.weight_base : weight_configured;
  return weight === full ? count(weight) : t.of(weight, full);
}
