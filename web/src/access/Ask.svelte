<!-- @component A form in a dialog. When its request succeeds, it closes and the screen's lists are read again. -->
<script lang="ts">
  import type { ComponentProps } from 'svelte';
  import { session } from '../lib/session.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Form from '../ui/Form.svelte';

  let { title, onclose, send, ...rest }: ComponentProps<typeof Form> & { title: string; onclose: () => void } = $props();
</script>

<Dialog {title} {onclose}>
  <Form {...rest} oncancel={onclose} send={() => send().then(onclose).then(session.refresh)} />
</Dialog>
