<!-- @component Shows a secret that the console does not keep. -->
<script lang="ts">
  import Dialog from '../ui/Dialog.svelte';
  import { t } from './words';

  let { title, note, text, onclose }: { title: string; note: string; text: string; onclose: () => void } = $props();
  let copied = $state(false);
  const copy = () =>
    navigator.clipboard.writeText(text).then(
      () => (copied = true),
      () => (copied = false),
    );
</script>

<Dialog {title} {onclose}>
  <p>{note}</p>
  <pre class="addr">{text}</pre>
  <div class="row">
    <button class="btn" aria-live="polite" onclick={copy}>{copied ? t.copied : t.copy}</button>
    <button class="btn main" onclick={onclose}>{t.done}</button>
  </div>
</Dialog>

<style>
  pre {
    padding: var(--s3);
    border-radius: 5px;
    background: var(--raised);
    white-space: pre;
    user-select: all;
  }
</style>
