<?php
// Sessions live in the database, so any web server can take a visitor's next request.
// They use the writer: a replica may not have the login yet.

final class DatabaseSessions implements SessionHandlerInterface, SessionUpdateTimestampHandlerInterface
{
    public function open(string $path, string $name): bool
    {
        return true;
    }

    public function close(): bool
    {
        return true;
    }

    public function read(string $id): string
    {
        return query('writer', 'SELECT data FROM sessions WHERE id = ? AND expires > NOW()', [$id])[0]['data'] ?? '';
    }

    public function write(string $id, string $data): bool
    {
        query('writer', 'REPLACE INTO sessions VALUES (?, ?, NOW() + INTERVAL 1 DAY)', [$id, $data]);
        return true;
    }

    public function destroy(string $id): bool
    {
        query('writer', 'DELETE FROM sessions WHERE id = ?', [$id]);
        return true;
    }

    public function gc(int $max_lifetime): int
    {
        query('writer', 'DELETE FROM sessions WHERE expires < NOW()');
        return 0;
    }

    public function validateId(string $id): bool
    {
        return $this->read($id) !== '';
    }

    public function updateTimestamp(string $id, string $data): bool
    {
        return true; // a login lasts a day, so reading a page writes nothing
    }
}

function start_session(): void
{
    session_set_save_handler(new DatabaseSessions());
    session_start([
        'use_strict_mode' => true,
        'cookie_httponly' => true,
        'cookie_samesite' => 'Lax',
        'cookie_secure' => !empty($_SERVER['HTTPS']),
    ]);
    $_SESSION['csrf'] ??= bin2hex(random_bytes(16));
}

// Returns the ID of the visitor, or sends them to the login page.
function user(): int
{
    return $_SESSION['user'] ?? redirect('/login');
}
