<script lang="ts">
  import { answer } from '../lib/api';
  import { own } from './client';
  import { t } from './door';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import NewPassword from './NewPassword.svelte';

  let { host, ondone }: { host: string; ondone: () => Promise<void> } = $props();
  const body = $state({ token: '', user: 'admin', password: '' });
</script>

<p>{t.noUsers}</p>
<Form action={t.setUp} send={() => answer(own.POST('/console/setup', { body })).finally(ondone)}>
  <ol class="todo">
    <li>
      <h2>{t.getToken(host)}</h2>
      <p class="shell">drover console setup</p>
      <Field label={t.token} name="token" class="addr" placeholder="xxxx-xxxx-xxxx-xxxx" focus bind:value={body.token} />
    </li>
    <li>
      <!-- The page does not show the fingerprint: whoever intercepts the connection could forge that too. -->
      <h2>{t.compare}</h2>
      <p>{t.compareHow}</p>
    </li>
    <li>
      <h2>{t.firstUser}</h2>
      <div class="pair">
        <Field label={t.user} name="user" autocomplete="username" bind:value={body.user} />
        <NewPassword label={t.password} bind:value={body.password} />
      </div>
    </li>
  </ol>
</Form>
