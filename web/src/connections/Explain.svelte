<script lang="ts">
  import { answer, api, type Schemas } from '../lib/api';
  import { command } from '../lib/command';
  import { live } from '../lib/live.svelte';
  import { reasonText, withReason } from '../lib/reasons';
  import Field from '../ui/Field.svelte';
  import Form from '../ui/Form.svelte';
  import Select from '../ui/Select.svelte';
  import Text from '../ui/Text.svelte';
  import { t } from './words';

  const protocols = ['tcp', 'udp', 'sctp'] as const;
  const serviceOf = (protocol: string) => live.services.find(({ key }) => key.startsWith(`${protocol}/`));
  const first = protocols.find(serviceOf) ?? 'tcp';
  const example = serviceOf(first)?.address ?? '';
  let protocol = $state(first);
  let source = $state(example.startsWith('[') ? '[2001:db8::7]:40000' : '203.0.113.7:40000');
  let destination = $state(example);
  let way = $state.raw<Schemas['RulesExplanation']>();

  async function send() {
    way = undefined;
    way = await answer(
      api.GET('/v1/explain', { params: { query: { protocol, source: source.trim(), destination: destination.trim() } } }),
    );
  }
</script>

{#snippet step(name: string, text?: string, details: (string | undefined)[] = [])}
  {#if text}
    <li>
      <b>{name}</b>
      <div>
        <Text {text} />{#each details as detail, i (i)}<p class="muted"><Text text={detail ?? ''} /></p>{/each}
      </div>
    </li>
  {/if}
{/snippet}

<section>
  <div class="head">
    <h2>{t.where}</h2>
    <span class="aside">{t.harmless}</span>
  </div>
  <Form action={t.ask} {send} disabled={live.stale}>
    <Select label={t.protocol} options={{ tcp: 'TCP', udp: 'UDP', sctp: 'SCTP' }} bind:value={protocol} />
    <Field label={t.from} name="source" class="addr" size={26} bind:value={source} />
    <Field label={t.to} name="destination" class="addr" size={26} bind:value={destination} />
  </Form>
  <div aria-live="polite">
    {#if way}
      <p class="said answer"><Text text={way.server && way.device ? t.goesTo(way.server) : reasonText(way.help)} /></p>
      <ol class="steps">
        {@render step(t.arrives, withReason(way.interface, way.packet))}
        {@render step(t.access, way.access_rule)}
        {@render step(t.mark, way.mark?.toString(), way.mark_rules)}
        {@render step(t.service, way.service && `${way.service} ${way.scheduler ?? ''}`)}
        {@render step(
          t.server,
          way.server ?? (way.choices && '–'),
          way.choices?.filter(({ why }) => why !== 'chosen').map(({ server, why }) => withReason(server, why)),
        )}
        {@render step(t.connection, reasonText(way.connection))}
        {@render step(t.leaves, way.device && withReason(way.device, way.help), [way.headers])}
        {@render step(t.advice, reasonText(way.advice))}
      </ol>
    {/if}
  </div>
  <p class="shell foot">{command('explain', [protocol, source, destination])}</p>
</section>
