<script lang="ts"></script>

<main id="main"><h1>Connections</h1></main>
