import { duration } from '../lib/format';
import { live } from '../lib/live.svelte';
import { t } from './words';

const seconds = { '30m': 1800, '2h': 7200, '24h': 86_400 };

/** How long a change lasts, as --for takes it. Empty: until it is undone. */
export type Term = keyof typeof seconds | '';

export const terms = (): Record<Term, string> => ({
  '': t.untilUndone,
  '30m': duration(seconds['30m']),
  '2h': duration(seconds['2h']),
  '24h': duration(seconds['24h']),
});

/** By the director's clock. */
export const endOf = (term: Term) => (term ? new Date(live.now + seconds[term] * 1000).toISOString() : undefined);
