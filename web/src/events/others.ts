import { timeOf, type Event } from './entries';

// Every director checks the same servers, asks the same agents, and shares its overrides.
const seenByAll = ['server', 'quorum', 'sorry', 'guard', 'override', 'machine'];
const sameMoment = 30_000;

/** Merges the other directors' events into this one's, oldest first. What several of them saw is listed once. */
export function withOthers(own: Event[], others: Event[]): Event[] {
  const seen = Map.groupBy(own, subjectOf);
  const news = others.filter((event) => {
    if (!seenByAll.includes(event.kind)) return true;
    const alike = seen.get(subjectOf(event)) ?? [];
    seen.set(subjectOf(event), [...alike, event]);
    return !alike.some((twin) => twin.director !== event.director && Math.abs(timeOf(twin) - timeOf(event)) < sameMoment);
  });
  return news.length ? [...own, ...news].sort((a, b) => timeOf(a) - timeOf(b)) : own;
}

const subjectOf = ({ kind, state, virtual_server, real_server, message }: Event) =>
  [kind, state, virtual_server ?? message, real_server].join();
