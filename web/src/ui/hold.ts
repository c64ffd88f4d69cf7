import { innerWidth } from 'svelte/reactivity/window';
import { settings } from '../lib/settings.svelte';

/**
 * Holds a box at the height that it opened with, so that new text moves nothing below it. If the text no longer fits,
 * the box gets the attribute data-tight for smaller type. Another window width or language measures it again.
 */
export function holdHeight(box: HTMLElement) {
  void [innerWidth.current, settings.language];
  const overflows = () => box.scrollHeight > box.clientHeight;

  function fit() {
    box.removeAttribute('data-tight');
    box.style.height ||= `${box.offsetHeight}px`;
    box.toggleAttribute('data-tight', overflows());
    // What still doesn't fit can be scrolled, also by keyboard.
    if (overflows()) box.tabIndex = 0;
    else box.removeAttribute('tabindex');
  }

  box.style.height = '';
  fit();
  const changes = new MutationObserver(fit);
  changes.observe(box, { subtree: true, childList: true, characterData: true });
  return () => changes.disconnect();
}
