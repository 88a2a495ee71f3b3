<?php

// A correct job under a lock of its own making. The argument never-expires plants that bug.

declare(strict_types=1);

const KEY = 'lock:doc';
const RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";
$token = bin2hex(random_bytes(16));

try {
    $redis = new Redis();
    $redis->connect((string) getenv('REDIS_HOST'), 6379, 2, null, 0, 2);
    if ($argv[1] === 'never-expires') {
        $acquired = $redis->setNx(KEY, $token); // BUG never-expires
        $acquired = $acquired && $redis->expire(KEY, 10);
    } else {
        $acquired = $redis->set(KEY, $token, ['nx', 'ex' => 10]);
    }
    if ($acquired) {
        try {
            sleep(1);
            $redis->set('doc', $token);
        } finally {
            $redis->eval(RELEASE, [KEY, $token], 1);
        }
    }
} catch (RedisException $error) {
    echo $error->getMessage(), "\n";
}
