"""SQLAlchemy on asyncpg and greenlet reads a row before it takes the advisory lock."""

import asyncio
import os

from pydantic import BaseModel
from sqlalchemy import text
from sqlalchemy.ext.asyncio import create_async_engine

LOCK = text("SELECT pg_advisory_xact_lock(7)")
UPDATE = text("UPDATE counters SET total = :total WHERE id = 1")


class Counter(BaseModel):  # type: ignore[misc]
    total: int


async def main() -> None:
    url = os.environ["DATABASE_URL"].partition("?")[0]
    engine = create_async_engine(url.replace("postgresql://", "postgresql+asyncpg://"))
    async with engine.begin() as db:
        if "FIXED" in os.environ:
            await db.execute(LOCK)
        total = await db.scalar(text("SELECT total FROM counters WHERE id = 1"))  # bug
        counter = Counter(total=total)
        if "FIXED" not in os.environ:
            await db.execute(LOCK)
        await db.execute(UPDATE, {"total": counter.total + 1})
    await engine.dispose()


asyncio.run(main())
