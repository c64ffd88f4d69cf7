<script lang="ts">
  import Dialog from '../ui/Dialog.svelte';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import Select from '../ui/Select.svelte';
  import Text from '../ui/Text.svelte';
  import { draft } from './draft.svelte';
  import { type Block, named, outline } from './outline';
  import { t } from './words';
  import { addServer, defaultCheck, isAddress, modelOf, protocolOf, type Written } from './write';

  let { onclose, onwritten }: { onclose: () => void; onwritten: (written: Written) => void } = $props();

  const services = $derived(named(outline(draft.text), 'virtual_server'));
  const options = $derived(Object.fromEntries(services.map((block, i) => [i, nameOf(block)])));
  let chosen = $state('0');
  const service = $derived(services[Number(chosen)]);
  const model = $derived(service && modelOf(service));
  const checked = $derived(service && defaultCheck(protocolOf(draft.text, service)) === 'tcp' ? t.tcpCheck : t.noCheck);
  let address = $state('');
  let port = $derived(model?.words[2] ?? /^\d+$/.exec(service?.words[2] ?? '')?.[0] ?? '');
  let weight = $state('1');

  /** Names the protocol too, unless it is TCP: services may differ in nothing else. */
  function nameOf(block: Block) {
    const protocol = protocolOf(draft.text, block) ?? 'TCP';
    return block.conditions + [...block.words.slice(1), ...(protocol === 'TCP' ? [] : [protocol])].join(' ');
  }

  async function send() {
    const server = { address: address.trim(), port, weight };
    if (!service) return;
    if (!isAddress(server.address)) throw new Error(t.noAddress(server.address));
    if (named(service.blocks, 'real_server').some(({ words }) => words[1] === server.address && words[2] === port))
      throw new Error(t.exists(`${server.address} ${port}`));
    onwritten(addServer(draft.text, service, server));
  }
</script>

<Dialog title={t.addServer} {onclose}>
  <Form action={t.write} {send} oncancel={onclose}>
    <Select label={t.service} {options} bind:value={chosen} />
    <Field label={t.serverAddress} class="addr" focus bind:value={address} />
    <div class="columns">
      <Field label={t.port} inputmode="numeric" pattern="[0-9]+" maxlength={5} bind:value={port} />
      <Field label={t.weight} inputmode="numeric" pattern="[0-9]+" maxlength={5} bind:value={weight} />
    </div>
    <p class="muted"><Text text={(model ? t.copies(model.words[1] ?? '') : checked) + t.notApplied} /></p>
  </Form>
</Dialog>
