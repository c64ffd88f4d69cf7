<script lang="ts">
  import type { HTMLInputAttributes } from 'svelte/elements';

  type Props = HTMLInputAttributes & { label: string; value: string; note?: string; focus?: boolean };
  let { label, value = $bindable(), note = '', focus = false, ...rest }: Props = $props();
  const id = $props.id();
</script>

<div class="field">
  <label for={id}>{label}</label>
  <input
    {id}
    required
    autocomplete="off"
    autocapitalize="none"
    spellcheck="false"
    aria-describedby={note ? `${id}-note` : undefined}
    {...rest}
    bind:value
    {@attach (input) => void (focus && input.focus())}
  />
  {#if note}<span id="{id}-note" class="aside">{note}</span>{/if}
</div>
