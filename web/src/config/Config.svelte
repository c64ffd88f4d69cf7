<script lang="ts"></script>

<main id="main"><h1>Config</h1></main>
