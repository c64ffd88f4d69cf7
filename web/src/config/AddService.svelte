<script lang="ts">
  import Dialog from '../ui/Dialog.svelte';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import Select from '../ui/Select.svelte';
  import { draft } from './draft.svelte';
  import { named, outline } from './outline';
  import { t } from './words';
  import { addService, defaultCheck, holds, isAddress, protocolOf, type Written } from './write';

  let { onclose, onwritten }: { onclose: () => void; onwritten: (written: Written) => void } = $props();

  const same = (...values: string[]) => Object.fromEntries(values.map((value) => [value, value]));
  const blocks = outline(draft.text);
  const instances = named(blocks, 'vrrp_instance');
  const form = $state({
    address: '',
    port: '80',
    protocol: 'TCP',
    method: /^[^#!\n]*\b(?:lb_kind|lvs_method)\s+(DR|NAT|FNAT|TUN)\b/m.exec(draft.text)?.[1] ?? 'DR',
    scheduler: 'wlc',
    servers: '',
    path: '/',
    instance: instances[0]?.words[1] ?? '',
  });
  let natPort = $derived(form.port);
  let check = $derived(defaultCheck(form.protocol));
  const address = $derived(form.address.trim());
  const held = $derived(instances.some((instance) => address && holds(draft.text, instance, address)));

  async function send() {
    const servers = [...new Set(form.servers.match(/[^\s,，]+/g))];
    const wrong = [address, ...servers].find((word) => !isAddress(word));
    if (wrong !== undefined || !servers.length) throw new Error(t.noAddress(wrong ?? ''));
    if (form.protocol === 'SCTP' && form.method === 'FNAT') throw new Error(t.noSctpFullNat);
    const twin = named(blocks, 'virtual_server').find(
      (block) =>
        block.words[1] === address && block.words[2] === form.port && (protocolOf(draft.text, block) ?? 'TCP') === form.protocol,
    );
    if (twin) throw new Error(t.exists(`${address} ${form.port}`));
    const serverPort = form.method === 'NAT' ? natPort : form.port;
    onwritten(addService(draft.text, { ...form, address, servers, serverPort, check, instance: held ? '' : form.instance }));
  }
</script>

<Dialog title={t.addService} {onclose}>
  <Form action={t.write} {send} oncancel={onclose}>
    <div class="columns">
      <Field label={t.vip} class="addr" focus bind:value={form.address} />
      <Field label={t.port} inputmode="numeric" pattern="[0-9]+" maxlength={5} bind:value={form.port} />
    </div>
    <div class="columns">
      <Select label={t.protocol} options={same('TCP', 'UDP', 'SCTP')} bind:value={form.protocol} />
      <Select label={t.method} options={same('DR', 'NAT', 'FNAT', 'TUN')} bind:value={form.method} />
      <Select label={t.scheduler} options={same('wlc', 'wrr', 'rr', 'lc', 'sh', 'mh')} bind:value={form.scheduler} />
    </div>
    <Field label={t.servers} class="addr" placeholder="192.0.2.11 192.0.2.12" bind:value={form.servers} />
    {#if form.method === 'NAT'}
      <Field label={t.serverPort} inputmode="numeric" pattern="[0-9]+" maxlength={5} bind:value={natPort} />
    {/if}
    <div class="columns">
      <Select label={t.check} options={t.checks} bind:value={check} />
      {#if check === 'http' || check === 'https'}
        <Field label={t.path} class="addr" pattern={'/[^\\s#!\\{\\}"\'$]*'} bind:value={form.path} />
      {/if}
    </div>
    {#if instances.length && !held}
      {const options = { ...same(...instances.map(({ words }) => words[1] ?? '')), '': t.noInstance }}
      <Select label={t.instance} {options} bind:value={form.instance} />
    {/if}
    <p class="muted">{form.method === 'NAT' ? '' : t.serversNeedVip}{t.notApplied}</p>
  </Form>
</Dialog>
