<script lang="ts">
  import { t } from '../actions/words';
  import { answer, api, because } from '../lib/api';
  import { command } from '../lib/command';
  import { live } from '../lib/live.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import NotAllowed from './NotAllowed.svelte';
  import { allows, follow, type Pause } from './orders.svelte';

  let { pause, onclose }: { pause: Pause; onclose: () => void } = $props();

  const { machine, tree, files, confirm } = $derived(pause);
  const id = crypto.randomUUID(); // a second try is the same order
  const orders = follow('deletions', (agent) => agent.machine === machine);
  const agent = $derived(orders.answering()[0]);
  const kind = $derived(confirm ? 'files_confirm' : 'files_heal');
  const allowed = $derived(allows(agent, kind));
  let reason = $state('');
  let typed = $state('');

  const send = () =>
    answer(api.POST('/v1/orders/deletions', { body: { id, machine, tree, confirm }, headers: because(reason) })).then(onclose);
</script>

<Dialog title={(confirm ? t.deleteTitle : t.bringBackTitle)(files, tree)} {onclose}>
  <p>{(confirm ? t.deleteHint : t.bringBackHint)(machine)}</p>
  <Form
    action={confirm ? t.deleteAll : t.bringBack}
    {send}
    oncancel={onclose}
    destructive={confirm}
    disabled={live.stale || !allowed || (confirm && typed.trim() !== tree)}
  >
    {#if orders.loaded() && !allowed}<NotAllowed {agent} kinds={kind} />
    {:else}
      <Field label={t.reason} required={false} bind:value={reason} />
      {#if confirm}<Field label={t.typeToDelete(tree)} bind:value={typed} />{/if}
    {/if}
    <p class="shell">{command(confirm ? 'files confirm' : 'files heal', [tree])}</p>
  </Form>
</Dialog>
