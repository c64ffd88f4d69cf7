<?php

// A request that the visitor has to correct. Its code is the HTTP status.
final class Refusal extends Exception
{
}

function html(string|int $text): string
{
    return htmlspecialchars((string) $text);
}

function price(int $cents): string
{
    return '$' . number_format($cents / 100, 2);
}

function posted(): bool
{
    return $_SERVER['REQUEST_METHOD'] === 'POST';
}

// Returns a field of the form if all of it matches the pattern.
function field(string $name, string $pattern, string $advice): string
{
    $value = $_POST[$name] ?? null;
    if (!is_string($value) || !preg_match("/\\A(?:$pattern)\\z/u", $value)) {
        throw new Refusal($advice, 400);
    }
    return $value;
}

function csrf_field(): string
{
    return '<input type="hidden" name="csrf" value="' . html($_SESSION['csrf']) . '">';
}

function check_csrf(): void
{
    $advice = 'The form has expired, or is too large. Load the page again.';
    if (!hash_equals($_SESSION['csrf'] ?? '', field('csrf', '[0-9a-f]{32}', $advice))) {
        throw new Refusal($advice, 403);
    }
}

function redirect(string $path): never
{
    session_write_close(); // first: the next request may reach another server
    header("Location: $path", true, 303);
    exit;
}
