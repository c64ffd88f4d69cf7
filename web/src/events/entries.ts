import type { Schemas } from '../lib/api';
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

const details = ['check', 'weight', 'vrrp_news', 'vrrp_group'];
const shapes: Record<string, Health> = {
  UP: 'up',
  ANSWERS: 'up',
  RELEASED: 'up',
  OVER: 'up',
  DOWN: 'down',
  FAULT: 'down',
  SILENT: 'down',
  FAILED: 'risk',
  REFUSED: 'risk',
  HOLDING: 'risk',
  UNAUDITED: 'risk',
};

export const timeOf = (event: Event) => Date.parse(event.time);
export const leftPool = (event: Event) => event.kind === 'server' && event.state === 'DOWN';
const shapeOf = (event: Event) => (event.kind === 'sorry' ? undefined : shapes[event.state]);

/** The address of the machine that an event is about, or "". */
export function machineOf(event: Event): string {
  if (event.real_server) return ipOf(event.real_server);
  return event.kind === 'machine' ? (/ (?:at|of) (\S+)/.exec(event.message)?.[1] ?? '') : '';
}

export function sentenceOf(event: Event, pools = 1): string {
  const { kind, state, message, instance = '', by = 'root', virtual_server: service = '' } = event;
  const server = (pools === 1 && event.real_server) || machineOf(event);
  const sentence = sentences[`${kind} ${state}`] ?? sentences[kind];
  return withReason(plainNames(sentence?.({ server, service, instance, state, by, pools, message }) ?? message), event.reason);
}

/** The events that matter to people, newest first. */
export function entriesOf(events: Event[]): Entry[] {
  const groups: [Event, ...Event[]][] = [];
  const latest = new Map<string, [Event, ...Event[]]>();
  let previous: Event | undefined;
  for (const event of events.filter(({ kind }) => !details.includes(kind))) {
    const subject = `${event.kind} ${machineOf(event)}`;
    const group = latest.get(subject);
    if (group && sameInAnotherPool(group[0], event)) group.push(event);
    else if (!previous || !repeats(previous, event)) {
      const fresh: [Event] = [event];
      groups.push(fresh);
      latest.set(subject, fresh);
    }
    previous = event;
  }
  return groups
    .reverse()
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

/** The API reports an override or a reload a second time, as a change. */
const repeats = (a: Event, b: Event) =>
  (a.kind === 'override' || (a.kind === 'reload' && b.message.includes('reloaded'))) &&
  b.kind === 'change' &&
  b.state === 'DONE' &&
  a.by === b.by &&
  timeOf(b) - timeOf(a) < 1000;

/** Every event in the words of the director's log, newest first. */
export const logOf = (events: Event[]): Entry[] =>
  events.toReversed().map((event) => ({
    event,
    events: [event],
    text: event.message + (event.reason ? `: ${event.reason}` : ''),
    health: shapeOf(event),
  }));
