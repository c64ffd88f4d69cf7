<script lang="ts">
  import { answer, api, type Schemas } from '../lib/api';
  import { command } from '../lib/command';
  import { live } from '../lib/live.svelte';
  import Dialog from '../ui/Dialog.svelte';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import Select from '../ui/Select.svelte';
  import Checks from './Checks.svelte';
  import { preflight } from './preflight';
  import { endOf, terms, type Term } from './term';
  import { t } from './words';

  let { router, back, onclose }: { router: Schemas['RouterStatus']; back: boolean; onclose: () => void } = $props();

  let term = $state<Term>('');
  let reason = $state('');
  let typed = $state('');
  const checks = $derived(preflight(router, back));
  const force = $derived(checks.some(({ ok }) => !ok));
  const send = () =>
    answer(api.POST('/v1/failover', { body: { instance: router.name, back, force, reason, until: endOf(term) } })).then(onclose);
</script>

<Dialog title={(back ? t.back : t.move)(router.name)} {onclose}>
  <Checks {checks} />
  <p>{force ? t.wait : ''} {router.sync_group && t.group(router.sync_group)}</p>
  <Form
    action={back ? t.backButton : t.moveButton}
    {send}
    oncancel={onclose}
    destructive={force}
    disabled={live.stale || (force && typed.trim() !== router.name)}
  >
    <Field label={t.reason} required={false} bind:value={reason} />
    {#if !back}<Select label={t.lasts} options={terms()} bind:value={term} />{/if}
    {#if force}<Field label={t.type(router.name)} bind:value={typed} />{/if}
    <p class="shell">{command('failover', [router.name], { back, for: term, force, reason })}</p>
  </Form>
</Dialog>
