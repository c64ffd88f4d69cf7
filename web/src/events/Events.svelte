<script lang="ts"></script>

<main id="main"><h1>Events</h1></main>
