-- The API of Lua BitOp: operations on signed 32-bit integers.
local bit = {}
do
  -- The sum has no room for a fraction, so that is rounded to the even neighbour.
  local function unsigned(x) return (tonumber(x) + (2^52 + 2^51)) % 2^32 end
  function bit.tobit(x) return (unsigned(x) + 2^31) % 2^32 - 2^31 end

  -- truth gives the result bit for the number of operand bits that are set.
  local function bitwise(truth)
    return function(result, ...)
      for operand = 1, select("#", ...) do
        local a, b = unsigned(result), unsigned((select(operand, ...)))
        result = 0
        for i = 0, 31 do
          result = result + truth[a % 2 + b % 2 + 1] * 2^i
          a, b = math.floor(a / 2), math.floor(b / 2)
        end
      end
      return bit.tobit(result)
    end
  end
  bit.band, bit.bor, bit.bxor = bitwise({0, 0, 1}), bitwise({0, 1, 1}), bitwise({0, 1, 0})

  function bit.bnot(x) return bit.tobit(-1 - unsigned(x)) end
  function bit.lshift(x, n) return bit.tobit(unsigned(x) % 2^(32 - unsigned(n) % 32) * 2^(unsigned(n) % 32)) end
  function bit.rshift(x, n) return bit.tobit(math.floor(unsigned(x) / 2^(unsigned(n) % 32))) end
  function bit.arshift(x, n) return math.floor(bit.tobit(x) / 2^(unsigned(n) % 32)) end
  function bit.rol(x, n) return bit.bor(bit.lshift(x, n), bit.rshift(x, 32 - n)) end
  function bit.ror(x, n) return bit.rol(x, 32 - n) end
  function bit.bswap(x)
    return bit.bor(bit.band(bit.rol(x, 8), 0x00ff00ff), bit.band(bit.ror(x, 8), 0xff00ff00))
  end
  function bit.tohex(x, digits)
    digits = bit.tobit(digits or 8)
    return string.format(digits < 0 and "%08X" or "%08x", unsigned(x)):sub(9 - math.min(8, math.abs(digits)))
  end
end
