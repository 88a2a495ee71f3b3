<?php

// A correct job under Symfony's lock, on the phpredis extension. The name of a rule as its argument plants a bug.

declare(strict_types=1);

use Symfony\Component\Lock\Exception\ExceptionInterface;
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

require 'Symfony/Component/Lock/autoload.php';

const KEY = 'lock:doc';
$bug = $argv[1];

try {
    $redis = new Redis();
    $redis->connect((string) getenv('REDIS_HOST'), 6379, 2, null, 0, 2);
    $lock = (new LockFactory(new RedisStore($redis)))->createLock(KEY, 10, false);
    if (!$lock->acquire()) {
        exit;
    }
    try {
        sleep(1);
        $lock->refresh();
        sleep(1);
        $redis->set('doc', (string) getenv('NAME'));
    } finally {
        if ($bug === 'releases-foreign-lock') {
            $redis->del(KEY); // BUG releases-foreign-lock
        } else {
            $lock->release();
        }
    }
} catch (RedisException | ExceptionInterface $error) {
    echo $error->getMessage(), "\n";
}
