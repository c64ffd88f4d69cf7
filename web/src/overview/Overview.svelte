<script lang="ts"></script>

<main id="main"><h1>Overview</h1></main>
