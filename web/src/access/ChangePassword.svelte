<script lang="ts">
  import { answer } from '../lib/api';
  import Ask from './Ask.svelte';
  import { own } from './client';
  import Field from '../ui/Field.svelte';
  import NewPassword from './NewPassword.svelte';
  import { t } from './words';

  let { onclose }: { onclose: () => void } = $props();
  const body = $state({ password: '', new: '' });
</script>

<Ask title={t.changePassword} action={t.save} {onclose} send={() => answer(own.PUT('/console/password', { body }))}>
  <p>{t.endsSessions}</p>
  <Field label={t.yourPassword} name="password" type="password" autocomplete="current-password" bind:value={body.password} />
  <NewPassword label={t.newPassword} bind:value={body.new} />
</Ask>
