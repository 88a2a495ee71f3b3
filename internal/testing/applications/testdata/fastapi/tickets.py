"""Sells one seat. With CHECK=late it looks at the seat only under the lock."""

import os

from fastapi import FastAPI, HTTPException
from pydantic import BaseModel
from redis.asyncio import Redis

api = FastAPI()
store = Redis.from_url(os.environ["REDIS_URL"])


class Booking(BaseModel):
    customer: str


async def refuse_if_sold(seat: int) -> None:
    if await store.exists(f"seat:{seat}"):
        raise HTTPException(409, "sold")


@api.post("/seats/{seat}", status_code=201)
async def book(seat: int, booking: Booking) -> None:
    await refuse_if_sold(seat)
    async with store.lock(f"lock:seat:{seat}", timeout=10):
        if os.environ.get("CHECK") == "late":
            await refuse_if_sold(seat)
        await store.set(f"seat:{seat}", booking.customer)
