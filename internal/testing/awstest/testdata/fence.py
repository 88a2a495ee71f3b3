"""A Redis lock around a counter in S3. With BUG, only the creation of the counter is fenced."""

import os
import time
import uuid

import boto3
import redis
from botocore.exceptions import ClientError

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end"

s3 = boto3.client("s3", aws_access_key_id="a", aws_secret_access_key="b", region_name="us-east-1")
locks, owner = redis.Redis(), uuid.uuid4().hex


def increment():
    try:
        counter = s3.get_object(Bucket="bucket", Key="n")
        count = int(counter["Body"].read())
        fence = {} if "BUG" in os.environ else {"IfMatch": counter["ETag"]}
    except s3.exceptions.NoSuchKey:
        count, fence = 0, {"IfNoneMatch": "*"}
    time.sleep(1)
    try:
        s3.put_object(Bucket="bucket", Key="n", Body=str(count + 1).encode(), **fence)
        print("stored", count + 1)
    except ClientError as error:
        print(error.response["Error"]["Code"])


for _ in range(30):
    if locks.set("lock", owner, nx=True, px=10000):
        try:
            increment()
        finally:
            locks.eval(RELEASE, 1, "lock", owner)
        break
    time.sleep(1)
