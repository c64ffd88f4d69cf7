<!-- @component A row of buttons of which one is pressed. -->
<script lang="ts" generics="T extends string">
  let { label, options, value = $bindable() }: { label: string; options: Record<T, string>; value: T } = $props();
</script>

<div class="pick" role="group" aria-label={label}>
  {#each Object.keys(options) as T[] as option (option)}
    <button type="button" aria-pressed={option === value} onclick={() => (value = option)}>{options[option]}</button>
  {/each}
</div>
