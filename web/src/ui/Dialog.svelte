<!-- @component A modal dialog, open for as long as it is rendered. Escape calls onclose. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import Text from './Text.svelte';

  let { title, onclose, children }: { title: string; onclose: () => void; children: Snippet } = $props();
  const id = $props.id();

  function show(dialog: HTMLDialogElement) {
    const opener = document.activeElement;
    dialog.showModal();
    return () => {
      if (opener instanceof HTMLElement) queueMicrotask(() => opener.focus({ preventScroll: true }));
    };
  }
</script>

<dialog aria-labelledby={id} {onclose} {@attach show}>
  <h2 {id}><Text text={title} /></h2>
  {@render children()}
</dialog>

<style>
  /* It may be rendered in a table's cell. */
  dialog {
    white-space: normal;
    text-align: left;
    font: var(--t-body) / 20px var(--sans);
  }
</style>
