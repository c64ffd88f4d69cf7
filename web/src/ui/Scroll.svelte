<!-- @component Lets a wide table scroll sideways, also by keyboard. -->
<script lang="ts">
  import type { Snippet } from 'svelte';

  let { label, children }: { label: string; children: Snippet } = $props();
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="scroll" role="group" aria-label={label} tabindex="0">{@render children()}</div>
