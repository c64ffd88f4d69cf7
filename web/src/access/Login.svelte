<script lang="ts">
  import { answer, ApiError } from '../lib/api';
  import { own } from './client';
  import { t } from './door';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';

  let { ondone }: { ondone: () => Promise<void> } = $props();
  const body = $state({ user: '', password: '', code: '' });
  let codeFor = $state<string>();
  const needsCode = $derived(codeFor === body.user);

  async function send() {
    try {
      await answer(own.POST('/console/login', { body: { ...body, user: body.user.trim().toLowerCase() } }));
      await ondone();
    } catch (error) {
      if (!(error instanceof ApiError && error.code === 'code_needed')) throw error;
      codeFor = body.user;
    }
  }
</script>

<Form action={t.logIn} {send}>
  <Field label={t.user} name="user" autocomplete="username" focus bind:value={body.user} />
  <Field label={t.password} name="password" type="password" autocomplete="current-password" bind:value={body.password} />
  {#if needsCode}
    <Field
      label={t.code}
      note={t.orRecovery}
      name="code"
      class="addr"
      autocomplete="one-time-code"
      placeholder="000 000"
      focus
      bind:value={body.code}
    />
  {/if}
</Form>
<p class="aside">{t.lockedOut}<br /><code>drover console password {needsCode ? '--reset-totp' : ''} USER</code></p>
