<script lang="ts">
  import { answer, api, type Schemas } from '../lib/api';
  import { command } from '../lib/command';
  import { poll } from '../lib/poll.svelte';
  import { reasonText } from '../lib/reasons';
  import Shape from '../ui/Shape.svelte';
  import { draft } from './draft.svelte';
  import Editor from './Editor.svelte';
  import Versions from './Versions.svelte';
  import { t } from './words';

  let { history, oncompare }: { history: Schemas['ConfigHistory']; oncompare: () => void } = $props();

  const shapes = { error: 'down', warning: 'risk', note: 'idle' } as const;
  let editor: Editor;

  // Check when the typing pauses.
  let rested = $state(draft.fileText);
  $effect(() => {
    const text = draft.fileText;
    const timer = setTimeout(() => (rested = text), 400);
    return () => clearTimeout(timer);
  });
  const check = poll(
    async () => ({ text: rested, ...(await answer(api.POST('/v1/config/check', { body: { text: rested } }))) }),
    30,
  );
  const current = $derived(check.value?.text === draft.fileText);
  const findings = $derived(check.value?.findings ?? []);
  const errors = $derived(findings.filter(({ severity }) => severity === 'error'));
  const outdated = $derived(draft.changed && history.version !== draft.base?.version);
  const obstacle = $derived(outdated ? t.outdated : check.error || (errors.length ? '' : check.value?.refusal?.error));
</script>

<div class="split">
  <Editor
    bind:this={editor}
    bind:text={draft.text}
    findings={current ? findings.filter(({ file }) => file === history.file) : []}
  />
  <div class="stack">
    <section class="panel">
      <h2 aria-live="polite">{!current ? t.checking : errors.length ? t.errors(errors.length) : t.clean}</h2>
      <div class="row">
        <button class="btn main" disabled={!current || outdated || !!check.value?.refusal} onclick={oncompare}>
          {t.toCompare}
        </button>
        <button class="btn" disabled={!draft.changed} onclick={draft.discard}>{t.discard}</button>
      </div>
      {#if obstacle}<p class="wrong" role="alert">{obstacle}</p>{/if}
      <div>
        <ul class="checks">
          {#each [...new Set( [...errors, ...findings] )].slice(0, 30) as { file, line, severity, keyword, reason, suggestion }, i (i)}
            <li>
              <Shape health={shapes[severity]} label={severity} />
              <span>
                {#if file === history.file && line}<button class="link" onclick={() => editor.select(line)}>
                    {t.line(line)}
                  </button>{:else}<code>{file}:{line}</code>{/if}
                <code>{keyword}</code>
                {reasonText(reason)}
                {suggestion && !reason.includes(suggestion) ? t.suggestion(suggestion) : ''}
              </span>
            </li>
          {/each}
        </ul>
      </div>
      <p class="shell">{command('config check', ['FILE'])}</p>
    </section>
    <Versions {history} />
  </div>
</div>
