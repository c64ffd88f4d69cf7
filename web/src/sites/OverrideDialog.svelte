<!-- @component Drains a server of a proxy's pool, or puts it back. To drain the last one, the user must type the pool's name. -->
<script lang="ts">
  import { own } from '../access/client';
  import { answer } from '../lib/api';
  import Dialog from '../ui/Dialog.svelte';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import { serves, type PoolStatus } from './figures';
  import { t } from './words';

  interface Props {
    proxy: string;
    pool: PoolStatus;
    server: string;
    drain: boolean;
    onchange: () => void;
    onclose: () => void;
  }
  let { proxy, pool, server, drain, onchange, onclose }: Props = $props();

  let reason = $state('');
  let typed = $state('');
  const last = $derived(
    drain &&
      !pool.real_servers?.some(
        (other) => other.name !== server && (serves(other) || (other.backup && other.alive && !other.override)),
      ),
  );

  async function send() {
    const change = drain ? { disabled: true } : { clear: true };
    await answer(
      own.PUT('/console/proxy/override', { body: { proxy, virtual_server: pool.name, real_server: server, reason, ...change } }),
    );
    onchange();
    onclose();
  }
</script>

<Dialog title={(drain ? t.drainTitle : t.enableTitle)(server, pool.name)} {onclose}>
  <Form action={drain ? t.drain : t.enable} {send} oncancel={onclose} destructive={last} disabled={last && typed !== pool.name}>
    <p>{drain ? t.drainEffect : t.enableEffect}</p>
    <Field label={t.reason} bind:value={reason} required={false} focus />
    {#if last}
      <p class="wrong">{t.last(pool.name)}</p>
      <Field label={t.type(pool.name)} bind:value={typed} />
    {/if}
  </Form>
</Dialog>
