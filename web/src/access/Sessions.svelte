<script lang="ts">
  import { answer, messageOf } from '../lib/api';
  import { moment } from '../lib/format';
  import Loading from '../ui/Loading.svelte';
  import { browserOf } from './browser';
  import { own } from './client';
  import { list } from './list';
  import { t } from './words';

  const sessions = list(() => answer(own.GET('/console/sessions')));
  let error = $state('');

  async function end(id?: string) {
    const request = id ? own.DELETE('/console/sessions', { params: { query: { id } } }) : own.DELETE('/console/sessions/others');
    error = await answer(request).then(() => '', messageOf);
    sessions.refresh();
  }
</script>

<section aria-label={t.sessions}>
  <div class="head">
    <h2>{t.sessions} <small class="only-wide">{t.sessionsEnd}</small></h2>
    <button class="btn small" disabled={!sessions.value?.some((s) => !s.current)} onclick={() => end()}>{t.endOthers}</button>
  </div>
  <table class="wide">
    <thead>
      <tr>
        <th>{t.user}</th>
        <th>{t.from}</th>
        <th class="only-wide">{t.browser}</th>
        <th class="only-wide">{t.since}</th>
        <th>{t.active}</th>
        <th><span class="sr">{t.actions}</span></th>
      </tr>
    </thead>
    <tbody>
      {#each sessions.value ?? [] as s (s.id)}
        <tr>
          <td class="free"><b>{s.user}</b></td>
          <td class="free addr">{s.from}</td>
          <td class="free only-wide" title={s.user_agent}>{browserOf(s.user_agent)}</td>
          <td class="only-wide">{moment(s.started)}</td>
          <td>{moment(s.active)}</td>
          <td class="n muted">
            {#if s.current}{t.thisOne}{:else}<button class="btn small" onclick={() => end(s.id)}>{t.end}</button>{/if}
          </td>
        </tr>
      {/each}
    </tbody>
  </table>
  {#if error}<p class="wrong" role="alert">{error}</p>{/if}
  {#if !sessions.value || sessions.error}<Loading error={sessions.error} />{/if}
</section>
