import type { ConsoleState } from '../access/client';

export const roles = ['read', 'operate', 'administer'] as const;
export type Role = (typeof roles)[number];

class Session {
  state = $state.raw<ConsoleState>();
  user = $derived(this.state?.user);
  #touched = 0;

  /** Asks who is logged in. Without an answer the page stays as it is. */
  refresh = async () => {
    try {
      const response = await fetch('/console/state', { signal: AbortSignal.timeout(10_000) });
      if (response.ok) this.state = (await response.json()) as ConsoleState;
    } catch {
      // The stream reports the silence.
    }
  };

  /** Tells the console that the user is not idle, at most once a minute. */
  touch = () => {
    if (!this.user || Date.now() - this.#touched < 60_000) return;
    this.#touched = Date.now();
    fetch('/console/touch', { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{}' }).catch(
      () => (this.#touched = 0),
    );
  };

  /** Decides what the page offers. The director decides what is allowed. */
  may(role: Role): boolean {
    return !!this.user && roles.indexOf(this.user.role as Role) >= roles.indexOf(role);
  }
}

export const session = new Session();
