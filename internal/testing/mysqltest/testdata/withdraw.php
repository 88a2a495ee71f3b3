<?php

// Withdraws under a session's lock, through the driver that the first argument names. The "bug" ignores its result.

[, $driver, $variant] = $argv;
$db = match ($driver) {
    'mysqli' => new mysqli(getenv('MYSQL_HOST'), 'shop', 'secret', getenv('MYSQL_DATABASE')),
    'pdo_mysql' => new PDO('mysql:host=localhost', 'shop', 'secret', [PDO::ATTR_EMULATE_PREPARES => false]),
    'pdo_pgsql' => new PDO('pgsql:host=' . getenv('PGHOST'), 'shop', 'secret'),
};
[$acquire, $release] = $driver === 'pdo_pgsql'
    ? ['SELECT pg_try_advisory_lock(?)', 'SELECT pg_advisory_unlock(?)']
    : ['SELECT GET_LOCK(?, 30)', 'SELECT RELEASE_LOCK(?)'];

// Each statement is closed on return, to which MySQL sends no reply.
$run = function (string $sql, int $value) use ($db) {
    $statement = $db->prepare($sql);
    $statement->execute([$value]);
    $row = $db instanceof PDO ? $statement->fetch() : ($statement->get_result() ?: null)?->fetch_row();
    return $row[0] ?? null;
};

if ($run($acquire, 7) || $variant === 'bug') {
    $balance = $run('SELECT balance FROM accounts WHERE id = ?', 1);
    usleep(200000);
    $run('UPDATE accounts SET balance = ? WHERE id = 1', $balance - 1);
    $run($release, 7);
}
