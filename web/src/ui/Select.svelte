<script lang="ts" generics="T extends string">
  let { label, options, value = $bindable() }: { label: string; options: Record<T, string>; value: T } = $props();
  const id = $props.id();
</script>

<div class="field">
  <label for={id}>{label}</label>
  <select {id} bind:value>
    {#each Object.keys(options) as T[] as option (option)}<option value={option}>{options[option]}</option>{/each}
  </select>
</div>
