import { settings } from './settings.svelte';

/** Returns words that follow the chosen language. Both languages must have the same keys. */
export function words<T extends object>(en: T, zh: NoInfer<T>): Readonly<T> {
  return new Proxy(en, { get: (_, key) => Reflect.get(settings.language === 'zh' ? zh : en, key) });
}
