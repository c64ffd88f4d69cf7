import { answer, api } from '../lib/api';
import { live } from '../lib/live.svelte';
import { poll } from '../lib/poll.svelte';
import { withOthers } from './others';

/** All events that the director keeps, also from before its start, with those of the others, oldest first. The stream has only the latest. */
export function allEvents() {
  // Events are numbered from 1 again after a restart.
  const started = $derived(live.status?.started);
  const kept = poll(async () => ({ started, events: await answer(api.GET('/v1/events')) }), 30);
  const earlier = poll(() => (void started, answer(api.GET('/v1/events/earlier'))), 3600);
  const all = $derived.by(() => {
    const older = kept.value?.started === started ? (kept.value?.events ?? []) : [];
    return withOthers(
      [...(earlier.value ?? []), ...older.filter(({ seq }) => seq < (live.events[0]?.seq ?? Infinity)), ...live.events],
      live.otherEvents,
    );
  });
  return () => all;
}
