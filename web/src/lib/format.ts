import { settings } from './settings.svelte';
import { words } from './words';

/** A time as the API writes it, or in milliseconds. */
export type Time = string | number;

export const unknown = '–';

const t = words(
  { s: 's', min: 'min', h: 'h', d: 'd', today: 'Today', yesterday: 'Yesterday' },
  { s: '秒', min: '分钟', h: '小时', d: '天', today: '今天', yesterday: '昨天' },
);
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const tenths = new Intl.NumberFormat('en', { minimumFractionDigits: 1, maximumFractionDigits: 1 });

export const count = (n?: number) => (n === undefined ? unknown : whole.format(n));

/** For English words: "1 service", "1,000 services". */
export const plural = (n: number, noun: string) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;

/** For English sentences: "a, b and c". */
export const listed = (names: string[]) => new Intl.ListFormat('en-GB').format(names);

/** Bytes a second as Mbit/s, for a column whose heading has the unit. */
export function mbit(bytes?: number): string {
  if (!bytes) return count(bytes);
  return bytes < 6250 ? '<0.1' : tenths.format(bytes / 125_000);
}

function scaled(n: number, step: number, units: string[]): string {
  const power = Math.min(units.length - 1, Math.floor(Math.log(Math.max(n, 1)) / Math.log(step)));
  return `${(power ? tenths : whole).format(n / step ** power)} ${units[power]}`;
}

export const bitRate = (bytes?: number) =>
  bytes === undefined ? unknown : scaled(bytes * 8, 1000, ['bit/s', 'kbit/s', 'Mbit/s', 'Gbit/s']);
export const size = (bytes?: number) => (bytes === undefined ? unknown : scaled(bytes, 1024, ['B', 'KiB', 'MiB', 'GiB', 'TiB']));

export function duration(seconds: number): string {
  const s = Math.max(0, Math.floor(seconds));
  const [min, h, d] = [Math.floor(s / 60), Math.floor(s / 3600), Math.floor(s / 86400)];
  if (d) return `${d} ${t.d}` + (h % 24 ? ` ${h % 24} ${t.h}` : '');
  if (h) return `${h} ${t.h}` + (min % 60 ? ` ${min % 60} ${t.min}` : '');
  return min ? `${min} ${t.min}` : `${s} ${t.s}`;
}

export const age = (since: Time, now: number) => duration((now - new Date(since).getTime()) / 1000);

/** "03:12:07", in the browser's time zone. */
export const clock = (time: Time) => new Date(time).toTimeString().slice(0, 8);
export const minute = (time: Time) => clock(time).slice(0, 5);

const midnight = (time: Time) => new Date(time).setHours(0, 0, 0, 0);
export const daysAgo = (time: Time) => Math.round((midnight(Date.now()) - midnight(time)) / 86_400_000);

export const day = (time: Time) =>
  [t.today, t.yesterday][daysAgo(time)] ??
  new Date(time).toLocaleDateString(settings.locale, { weekday: 'long', day: 'numeric', month: 'long' });

export const date = (time: Time) => new Date(time).toLocaleDateString(settings.locale, { day: 'numeric', month: 'short' });

/** "03:12" today, else "15 Dec 03:12". */
export const moment = (time: Time) => (daysAgo(time) ? `${date(time)} ${minute(time)}` : minute(time));
