# Handles a webhook that is delivered to every instance and must send at most one payout.
import asyncio
import os
import urllib.request

import redis.asyncio as redis


def pay(event):
    urllib.request.urlopen(
        "https://bank.internal/payouts", f"event={event}&amount=50".encode(), timeout=5
    ).close()


async def handle(db, event):
    if not await db.set(f"handled:{event}", 1, nx=True, ex=86400):
        return
    await asyncio.sleep(0.3)
    await asyncio.to_thread(pay, event)


async def main():
    db = redis.from_url(os.environ["REDIS_URL"])
    try:
        await handle(db, "evt_81")
    finally:
        await db.close()


asyncio.run(main())
