import { own } from '../access/client';
import type { components } from '../access/openapi';
import { answer, messageOf } from './api';

export type OwnSchemas = components['schemas'];

const askAfter = 2000;
const askAfterNone = 10_000;
const answerWithin = 10_000;

/** The layer-7 proxies on the console's machine. They need no director. */
class Proxies {
  /** Undefined until the first answer. */
  list = $state.raw<OwnSchemas['ProxySummary'][]>();
  /** Why the list is old. */
  error = $state('');
  problems = $derived(this.list?.flatMap(({ problems }) => problems ?? []) ?? []);

  /** Keeps asking until the returned function is called. */
  start(): () => void {
    let timer = 0;
    let wanted = true;
    const ask = async () => {
      try {
        const list = await answer(own.GET('/console/proxies', { signal: AbortSignal.timeout(answerWithin) }));
        if (wanted) [this.list, this.error] = [list ?? [], ''];
      } catch (error) {
        this.error = messageOf(error);
      }
      if (wanted) timer = window.setTimeout(ask, this.list?.length === 0 ? askAfterNone : askAfter);
    };
    void ask();
    return () => {
      wanted = false;
      clearTimeout(timer);
      this.list = undefined;
    };
  }
}

export const proxies = new Proxies();
