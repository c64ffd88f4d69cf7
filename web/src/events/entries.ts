import type { Schemas } from '../lib/api';
import { live } from '../lib/live.svelte';
import { plainNames, withReason } from '../lib/reasons';
import { ipOf, type Health } from '../lib/services';
import { sentences } from './words';

export type Event = Schemas['Event'];

/** A line in a list of events. It stands for one event, or for the same event in several pools. */
export interface Entry {
  event: Event;
  events: Event[];
  text: string;
  health?: Health;
}

const details = ['check', 'weight', 'vrrp_news', 'vrrp_group', 'problem', 'incident'];
const shapes: Record<string, Health> = {
  UP: 'up',
  ANSWERS: 'up',
  RELEASED: 'up',
  OVER: 'up',
  RESTORED: 'up',
  LOWERED: 'risk',
  DOWN: 'down',
  FAULT: 'down',
  SILENT: 'down',
  FAILED: 'risk',
  REFUSED: 'risk',
  HOLDING: 'risk',
  UNAUDITED: 'risk',
};

export const timeOf = (event: Event) => Date.parse(event.time);
export const keyOf = ({ director, seq, time }: Event) => [director, seq, time].join();
export const leftPool = (event: Event) => event.kind === 'server' && event.state === 'DOWN' && !event.standby;
/** As in keepalived, an instance that leaves the configuration reports FAULT. */
const isStop = (event: Event) => event.kind === 'vrrp' && event.reason === 'stopped';
const shapeOf = (event: Event) => (event.kind === 'sorry' || event.standby || isStop(event) ? undefined : shapes[event.state]);

/** The address of the machine that an event is about, or "". */
export function machineOf(event: Event): string {
  if (event.real_server) return ipOf(event.real_server);
  return event.kind === 'machine' ? (/ (?:at|of) (\S+)/.exec(event.message)?.[1] ?? '') : '';
}

export function sentenceOf(event: Event, pools = 1): string {
  const { kind, message, instance = '', by = 'root', virtual_server: service = '' } = event;
  const [state, reason] = isStop(event) ? ['STOP'] : [event.state, event.reason];
  const server = (pools === 1 && event.real_server) || machineOf(event);
  const sentence = event.standby
    ? sentences[kind === 'quorum' ? 'noPrimary' : 'standby']
    : (sentences[`${kind} ${state}`] ?? sentences[kind]);
  const director = event.director ?? live.name;
  const text = sentence?.({ server, service, instance, state, by, pools, message, director }) ?? message;
  return withReason(plainNames(text), reason);
}

/** The events that matter to people, newest first. */
export function entriesOf(events: Event[], limit?: number): Entry[] {
  const groups: [Event, ...Event[]][] = [];
  const latest = new Map<string, [Event, ...Event[]]>();
  const notable = events.filter(({ kind }) => !details.includes(kind));
  for (const [i, event] of notable.entries()) {
    const subject = `${event.director} ${event.kind} ${machineOf(event)}`;
    const group = latest.get(subject);
    if (group && sameInAnotherPool(group[0], event)) group.push(event);
    else if (![notable[i - 1], notable[i + 1]].some((neighbour) => neighbour && repeats(neighbour, event))) {
      const fresh: [Event] = [event];
      groups.push(fresh);
      latest.set(subject, fresh);
    }
  }
  return groups
    .reverse()
    .slice(0, limit)
    .map((events) => ({ event: events[0], events, text: sentenceOf(events[0], events.length), health: shapeOf(events[0]) }));
}

const sameInAnotherPool = (a: Event, b: Event) =>
  !!a.virtual_server &&
  ['server', 'quorum', 'override'].includes(a.kind) &&
  a.state === b.state &&
  a.by === b.by &&
  a.reason === b.reason &&
  a.virtual_server !== b.virtual_server &&
  timeOf(b) - timeOf(a) < 5000;

/** The API reports an override or a reload a second time, as a change. Another director's change comes before our override. */
const repeats = (a: Event, b: Event) =>
  ((a.kind === 'override' && b.message.includes(machineOf(a))) || (a.kind === 'reload' && b.message.includes('reloaded'))) &&
  b.kind === 'change' &&
  b.state === 'DONE' &&
  a.by === b.by &&
  Math.abs(timeOf(b) - timeOf(a)) < 1000;

/** Every event in the words of the director's log, newest first. */
export const logOf = (events: Event[]): Entry[] =>
  events.toReversed().map((event) => ({
    event,
    events: [event],
    text: event.message + (event.reason ? `: ${event.reason}` : ''),
    health: shapeOf(event),
  }));
