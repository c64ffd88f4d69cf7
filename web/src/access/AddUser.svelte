<script lang="ts">
  import { answer } from '../lib/api';
  import Ask from './Ask.svelte';
  import { own } from './client';
  import Field from '../ui/Field.svelte';
  import NewPassword from './NewPassword.svelte';
  import RoleField from './RoleField.svelte';
  import { t } from './words';

  let { onclose }: { onclose: () => void } = $props();
  const body = $state({ name: '', role: 'read', password: '' });
</script>

<Ask title={t.addUser} action={t.add} {onclose} send={() => answer(own.POST('/console/users', { body }))}>
  <Field label={t.user} name="name" bind:value={body.name} />
  <RoleField bind:value={body.role} />
  <NewPassword label={t.password} bind:value={body.password} />
</Ask>
