// A lock in S3 around a counter in S3. With BUG, it is released before the write.
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { DeleteObjectCommand, GetObjectCommand, HeadObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';

const s3 = new S3Client({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } });
const Bucket = 'bucket';

async function put(condition) {
  try {
    return (await s3.send(new PutObjectCommand({ Bucket, Key: 'lock', Body: randomUUID(), ...condition }))).ETag;
  } catch (error) {
    if (error.name !== 'PreconditionFailed' && error.name !== 'NoSuchKey') throw error;
    return null;
  }
}

async function acquire() {
  try {
    const held = await s3.send(new HeadObjectCommand({ Bucket, Key: 'lock' }));
    return Date.now() - held.LastModified > 30_000 ? put({ IfMatch: held.ETag }) : null;
  } catch (error) {
    if (error.name !== 'NotFound') throw error;
    return put({ IfNoneMatch: '*' });
  }
}

async function read() {
  try {
    const counter = await s3.send(new GetObjectCommand({ Bucket, Key: 'n' }));
    return Number(await counter.Body.transformToString());
  } catch (error) {
    if (error.name !== 'NoSuchKey') throw error;
    return 0;
  }
}

const release = tag => s3.send(new DeleteObjectCommand({ Bucket, Key: 'lock', IfMatch: tag }));

for (let attempt = 0; attempt < 4; attempt++) {
  const tag = await acquire();
  if (tag) {
    const count = await read();
    if (process.env.BUG) await release(tag);
    await sleep(1000);
    await s3.send(new PutObjectCommand({ Bucket, Key: 'n', Body: String(count + 1) }));
    if (!process.env.BUG) await release(tag);
    break;
  }
  await sleep(700);
}
