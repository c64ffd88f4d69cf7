import { messageOf } from './api';

/**
 * Calls `ask` now, again after every `seconds`, and whenever state that it reads changes.
 * It stops with the component that called it. After an error, the last value stays.
 */
export function poll<T>(ask: () => Promise<T>, seconds: number) {
  let value = $state.raw<T>();
  let error = $state('');
  let round = $state(0);

  $effect(() => {
    void round;
    let wanted = true;
    let timer = 0;
    const finish = (result: T | undefined, failure: string) => {
      if (!wanted) return;
      [value, error] = [result, failure];
      timer = window.setTimeout(() => round++, seconds * 1000);
    };
    ask().then(
      (result) => finish(result, ''),
      (failure) => finish(value, messageOf(failure)),
    );
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  });

  return {
    get value() {
      return value;
    },
    get error() {
      return error;
    },
    refresh: () => void round++,
  };
}
