import { poll } from '../lib/poll.svelte';
import { session } from '../lib/session.svelte';

/** Keeps a list of the screen fresh. After a change, session.refresh reads all lists again: removing a user changes each. */
export const list = <T>(ask: () => Promise<T[]>) => poll(async () => (session.user ? ask() : []), 10);
