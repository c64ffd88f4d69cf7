<script lang="ts">
  import { answer } from '../lib/api';
  import Ask from './Ask.svelte';
  import { own } from './client';
  import Field from '../ui/Field.svelte';
  import RoleField from './RoleField.svelte';
  import Secret from './Secret.svelte';
  import { t } from './words';

  let { onclose }: { onclose: () => void } = $props();
  const form = $state({ name: '', role: 'read', paths: '', days: '90' });
  let secret = $state('');

  async function send() {
    const body = { ...form, paths: form.paths.match(/[^\s,]+/g) ?? [], days: Number(form.days) };
    secret = (await answer(own.POST('/console/tokens', { body }))).secret;
  }
</script>

{#if secret}
  <Secret title={t.yourToken(form.name)} note={t.tokenOnce} text={secret} {onclose} />
{:else}
  <Ask title={t.createToken} action={t.create} onclose={() => secret || onclose()} {send}>
    <Field label={t.name} name="name" bind:value={form.name} />
    <RoleField bind:value={form.role} />
    <Field
      label={t.onlyPaths}
      name="paths"
      class="addr"
      placeholder="/metrics /v1/drain"
      required={false}
      bind:value={form.paths}
    />
    <Field label={t.days} name="days" type="number" min="1" max="366" bind:value={form.days} />
  </Ask>
{/if}
