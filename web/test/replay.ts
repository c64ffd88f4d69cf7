import type { Page } from 'playwright-core';
import type { Schemas } from '../src/lib/api.ts';

declare global {
  /** Makes the update for a second: every figure changes, and every tenth second a server leaves or comes back. */
  function makeUpdate(second: number): string;
  /** Hands an update to the page as if the stream had sent it. */
  function deliver(update: string): void;
}

/** Lets a test send updates faster than a director does. They build on the real stream's snapshot. */
export const tapStream = (page: Page) =>
  page.addInitScript(() => {
    const each = <T>(all: Record<string, T> | null, make: (value: T) => unknown) =>
      Object.fromEntries(Object.entries(all ?? {}).map(([key, value]) => [key, make(value)]));

    function updateOf({ services, status }: Schemas['MonitorView'], second: number) {
      const n = 1 + (second % 97);
      const traffic = { active: n, connections_per_second: n, packets_in_per_second: 40 * n, bytes_in_per_second: 9000 * n };
      const time = new Date(Date.parse(status?.at ?? '') + second * 1000).toISOString();
      const alive = second % 20 < 10;
      const names = { virtual_server: '[192.0.2.100]:tcp:80', real_server: '[192.0.2.11]:tcp:80' };
      const event = {
        seq: 1e6 + second,
        time,
        kind: second % 10 ? 'check' : 'server',
        state: alive ? 'UP' : 'DOWN',
        message: `second ${second}`.padEnd(500),
        ...names,
      };
      const patch = {
        total: { ...traffic, active: second },
        services: each(services, ({ servers }) => ({ ...traffic, servers: each(servers, () => traffic) })),
        status: { at: time, virtual_servers: { 0: { real_servers: { 0: { alive, weight: Number(alive) } } } } },
      };
      return { patch, events: [event] };
    }

    window.EventSource = class extends EventSource {
      constructor(url: string | URL) {
        super(url);
        this.addEventListener('snapshot', ({ data }) => {
          this.close();
          const { view } = JSON.parse(data);
          window.makeUpdate = (second) => JSON.stringify(updateOf(view, second));
          window.deliver = (data) => this.dispatchEvent(new MessageEvent('update', { data }));
        });
      }
    };
  });
