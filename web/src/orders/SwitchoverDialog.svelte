<script lang="ts">
  import { t as actions } from '../actions/words';
  import { answer, api, because } from '../lib/api';
  import { duration } from '../lib/format';
  import { live } from '../lib/live.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import { preflight, switchCommand, type Agent, type Taken } from './orders.svelte';
  import Preflight from './Preflight.svelte';
  import { t } from './words';

  let { agent, to, onsent, onclose }: { agent: Agent; to: string; onsent: (taken: Taken) => void; onclose: () => void } =
    $props();

  const id = crypto.randomUUID(); // a second try is the same order
  let reason = $state('');
  const body = $derived({ machine: agent.machine, to });
  const found = preflight(() => answer(api.POST('/v1/orders/switchover/check', { body })));
  const plan = $derived(found.plan?.switchover);
  const checks = $derived(
    plan && [
      { ok: true, text: t.behind(to, plan.transactions_behind) },
      { ok: !plan.left, text: t.follow(plan.replicas ?? []) + (plan.left ? ` ${t.left(plan.left)}` : '') },
      plan.longest_seconds > 1 ? { ok: false, text: t.long(duration(plan.longest_seconds)) } : { ok: true, text: t.noLong },
    ],
  );

  async function send() {
    onsent({
      agent,
      record: await answer(api.POST('/v1/orders/switchover', { body: { ...body, id }, headers: because(reason) })),
    });
    onclose();
  }
</script>

<Dialog title={t.switchTo(to)} {onclose}>
  <Preflight {checks} error={found.error} />
  <p>{t.switchHint(agent.machine)}</p>
  <Form action={t.switchButton} {send} oncancel={onclose} disabled={live.stale || !plan}>
    <Field label={actions.reason} required={false} bind:value={reason} />
    <p class="shell">{switchCommand(to)}</p>
  </Form>
</Dialog>
