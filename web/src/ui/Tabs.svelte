<!-- @component Tabs and their panel. The arrow keys move between them. -->
<script lang="ts" generics="T extends string">
  import type { Snippet } from 'svelte';

  let {
    label,
    options,
    value = $bindable(),
    children,
  }: { label: string; options: Record<T, string>; value: T; children: Snippet } = $props();
  const id = $props.id();
  const tabs = $derived(Object.keys(options) as T[]);

  function onkeydown(event: KeyboardEvent) {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!step) return;
    value = tabs.at((tabs.indexOf(value) + step) % tabs.length) ?? value;
    document.getElementById(`${id}-${value}`)?.focus();
  }
</script>

<div class="tabs" role="tablist" aria-label={label}>
  {#each tabs as tab (tab)}
    <button
      type="button"
      role="tab"
      id="{id}-{tab}"
      aria-controls={id}
      aria-selected={tab === value}
      tabindex={tab === value ? 0 : -1}
      onclick={() => (value = tab)}
      {onkeydown}
    >
      {options[tab]}
    </button>
  {/each}
</div>
<div role="tabpanel" {id} aria-labelledby="{id}-{value}">{@render children()}</div>
