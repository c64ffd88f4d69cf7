<script lang="ts">
  import Field from '../ui/Field.svelte';
  import { t } from './words';

  let { label, value = $bindable(), required = true }: { label: string; value: string; required?: boolean } = $props();
  const shortest = 12;
  const missing = $derived(shortest - [...value].length);
  const note = $derived(value && missing > 0 ? t.missing(missing) : t.atLeast(shortest));
</script>

<Field {label} {note} {required} type="password" autocomplete="new-password" minlength={shortest} bind:value />
