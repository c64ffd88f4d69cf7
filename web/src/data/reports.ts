import type { Schemas } from '../lib/api';
import { count, duration } from '../lib/format';
import type { Health } from '../lib/services';

export interface Report {
  machine: string;
  state: string;
  heard?: string;
}

/** Several agents report on the same subject. Keeps one report each: from an agent that answers, if possible the one in charge. */
export function best<T extends Report>(
  reports: T[],
  subjectOf: (report: T) => string,
  inCharge: (report: T) => boolean,
): [string, T][] {
  const rank = (report: T) => 2 * Number(report.state === 'answers') + Number(inCharge(report));
  return [...Map.groupBy(reports, subjectOf)].map(([subject, same]) => [
    subject,
    same.reduce((a, b) => (rank(b) > rank(a) ? b : a)),
  ]);
}

export const lag = (seconds?: number) =>
  seconds === undefined ? count() : seconds < 1 ? `${count(seconds * 1000)} ms` : duration(seconds);

export type Member = Schemas['MariadbServerStatus'];

export function memberHealth({ role, writable, replicating }: Member): Health {
  if (role === 'down') return 'down';
  return (role === 'primary' ? writable : replicating) ? 'up' : 'risk';
}
