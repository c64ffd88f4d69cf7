<script lang="ts">
  import { roles } from '../lib/session.svelte';
  import { roleName, t } from './words';

  let { value = $bindable() }: { value: string } = $props();
  const id = $props.id();
</script>

<div class="field">
  <label for={id}>{t.role}</label>
  <select {id} bind:value>
    {#each roles as role (role)}<option value={role}>{roleName(role)}</option>{/each}
  </select>
</div>
