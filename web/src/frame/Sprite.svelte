<script lang="ts"></script>

<svg class="sprite" aria-hidden="true">
  <symbol id="mark" viewBox="0 0 16 16">
    <path
      d="M2.9 14.1V5.3a3.1 3.1 0 0 1 6.2 0v.8"
      fill="none"
      stroke="currentColor"
      stroke-width="2.2"
      stroke-linecap="round"
    /><g fill="currentColor">
      <circle cx="8.7" cy="12.9" r="1.6" /><circle cx="13.3" cy="12.9" r="1.6" /><circle cx="13.3" cy="8.3" r="1.6" />
    </g>
  </symbol>
  <symbol id="up" viewBox="0 0 12 12"><circle cx="6" cy="6" r="4.5" fill="currentColor" /></symbol>
  <symbol id="idle" viewBox="0 0 12 12">
    <circle cx="6" cy="6" r="3.7" fill="none" stroke="currentColor" stroke-width="1.7" />
  </symbol>
  <symbol id="risk" viewBox="0 0 12 12"><path d="M6 .8 11.6 11H.4Z" fill="currentColor" /></symbol>
  <symbol id="down" viewBox="0 0 12 12">
    <path d="M2 2l8 8M10 2l-8 8" fill="none" stroke="currentColor" stroke-width="2.6" />
  </symbol>
  <symbol id="out" viewBox="0 0 12 12">
    <path d="M2.5 2.5l7 7M9.5 2.5l-7 7" fill="none" stroke="currentColor" stroke-width="1.5" />
  </symbol>
  <symbol id="unknown" viewBox="0 0 12 12">
    <circle cx="6" cy="6" r="4" fill="none" stroke="currentColor" stroke-width="1.5" stroke-dasharray="2 2.2" />
  </symbol>
</svg>
