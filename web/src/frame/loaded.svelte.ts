import type { Component } from 'svelte';
import { SvelteMap } from 'svelte/reactivity';
import { screens, type Screen } from './screens';

/** The screens whose code has arrived, or the error that kept it away. */
export const loaded = new SvelteMap<Screen, { component?: Component; error?: unknown }>();

export async function load(screen: Screen) {
  if (loaded.get(screen)?.component) return;
  try {
    loaded.set(screen, { component: (await screen.load()).default });
  } catch (error) {
    loaded.set(screen, { error });
  }
}

/**
 * Fetches the other screens once the first is shown, and returns a function that cancels that. A page that stays open
 * through an upgrade must not mix the files of two versions.
 */
export function loadAllSoon(): () => void {
  const timer = setTimeout(() => screens.forEach(load), 2000);
  return () => clearTimeout(timer);
}
