<?php
if (posted()) {
    $name = field('name', '\P{C}{1,40}', 'A name has 1 to 40 characters.');
    $password = field('password', '\P{C}{8,72}', 'A password has 8 to 72 characters.');
    if (isset($_POST['register'])) {
        query('writer', 'INSERT INTO users (name, password) VALUES (?, ?) ON DUPLICATE KEY UPDATE id = id',
            [$name, password_hash($password, PASSWORD_DEFAULT)]);
    }
    $user = query('writer', 'SELECT id, name, password FROM users WHERE name = ?', [$name])[0] ?? null;
    if (!$user || !password_verify($password, $user['password'])) {
        throw new Refusal(isset($_POST['register']) ? 'That name is taken.' : 'Wrong name or password.', 403);
    }
    session_gc();
    session_regenerate_id(true);
    $_SESSION = ['user' => $user['id'], 'name' => $user['name'], 'csrf' => bin2hex(random_bytes(16))];
    redirect('/');
}
?>
<h1>Log in</h1>
<form method="post">
    <?= csrf_field() ?>
    <label>Name <input name="name" required maxlength="40" autocomplete="username"></label>
    <label>Password <input name="password" type="password" required minlength="8" maxlength="72"></label>
    <button>Log in</button>
    <button name="register">Create an account</button>
</form>
