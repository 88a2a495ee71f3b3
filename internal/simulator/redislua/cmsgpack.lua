-- cmsgpack.pack and cmsgpack.unpack, after the MessagePack specification.
-- Fractions and numbers beyond 64 bits are packed as float 32 if that loses nothing, as in Redis.
local cmsgpack = {}
do
  local char, floor = string.char, math.floor

  local function bigEndian(n, size)
    if size == 0 then return "" end
    return bigEndian(floor(n / 256), size - 1) .. char(n % 256)
  end

  -- float32 returns the bits of a positive number, or nil if it has none.
  local function float32(n)
    if n == 1 / 0 then return 255 * 2^23 end
    local _, exponent = math.frexp(n)
    exponent = math.max(exponent, -125)
    local significand = n * 2^(24 - exponent)
    if exponent <= 128 and significand == floor(significand) then return (exponent + 125) * 2^23 + significand end
  end

  local function packNumber(n)
    if n ~= floor(n) or math.abs(n) >= 2^63 then
      local bits = float32(math.abs(n))
      if bits then return char(0xca) .. bigEndian((n < 0 and 2^31 or 0) + bits, 4) end
      local mantissa, exponent = math.frexp(math.abs(n))
      local fraction = mantissa * 2^53 - 2^52
      local top = (n < 0 and 2^15 or 0) + (exponent + 1022) * 16 + floor(fraction / 2^48)
      return char(0xcb) .. bigEndian(top, 2) .. bigEndian(fraction, 6)
    elseif n >= -32 and n < 128 then
      return char(n % 256)
    end
    local width = 0
    while width < 3 and (n >= 256^(2^width) or 2 * n < -(256^(2^width))) do width = width + 1 end
    return char((n < 0 and 0xd0 or 0xcc) + width) .. bigEndian(n, 2^width)
  end

  local function header(length, fixedTag, fixedLimit, tag16)
    if length < fixedLimit then return char(fixedTag + length) end
    if length < 2^16 then return char(tag16) .. bigEndian(length, 2) end
    return char(tag16 + 1) .. bigEndian(length, 4)
  end

  local function pack(value)
    local kind = type(value)
    if kind == "number" then return packNumber(value) end
    if kind == "boolean" then return char(value and 0xc3 or 0xc2) end
    if kind == "string" and #value >= 32 and #value < 256 then return char(0xd9, #value) .. value end
    if kind == "string" then return header(#value, 0xa0, 32, 0xda) .. value end
    if kind ~= "table" then return char(0xc0) end
    local size, length, body = 0, table.maxn(value), ""
    for _ in pairs(value) do size = size + 1 end
    for key, item in pairs(value) do body = body .. (size == length and "" or pack(key)) .. pack(item) end
    return (size == length and header(size, 0x90, 16, 0xdc) or header(size, 0x80, 16, 0xde)) .. body
  end

  function cmsgpack.pack(...)
    local packed = ""
    for i = 1, select("#", ...) do packed = packed .. pack((select(i, ...))) end
    return packed
  end

  local input, position, readValue

  local function readBytes(size)
    position = position + size
    if position - 1 > #input then error("Missing bytes in input.") end
    return input:sub(position - size, position - 1)
  end

  local function readInteger(size, signed)
    local bytes = readBytes(size)
    local n = (signed and bytes:byte(1) >= 128) and -1 or 0
    for i = 1, size do n = n * 256 + bytes:byte(i) end
    return n
  end

  local function readFloat(size, exponentBits)
    local top, unit = readInteger(2), 2^(15 - exponentBits)
    local fraction = (top % unit + readInteger(size - 2) / 256^(size - 2)) / unit
    local exponent = floor(top % 2^15 / unit)
    local sign, bias = top >= 2^15 and -1 or 1, 2^(exponentBits - 1) - 1
    if exponent == 0 then return sign * fraction * 2^(1 - bias) end
    if exponent > 2 * bias and fraction == 0 then return sign / 0 end
    return sign * (1 + fraction) * 2^(exponent - bias)
  end

  local function readTable(size, keyed)
    local result = {}
    for i = 1, size do
      local key = i
      if keyed then key = readValue() end
      result[key] = readValue()
    end
    return result
  end

  readValue = function()
    local tag = readInteger(1)
    if tag < 0x80 then return tag end
    if tag < 0xa0 then return readTable(tag % 16, tag < 0x90) end
    if tag < 0xc0 then return readBytes(tag % 32) end
    if tag == 0xc0 then return nil end
    if tag == 0xc2 or tag == 0xc3 then return tag == 0xc3 end
    if tag == 0xca then return readFloat(4, 8) end
    if tag == 0xcb then return readFloat(8, 11) end
    if tag >= 0xcc and tag <= 0xd3 then return readInteger(2^(tag % 4), tag >= 0xd0) end
    if tag >= 0xe0 then return tag - 256 end
    if tag >= 0xdc then return readTable(readInteger(2 + tag % 2 * 2), tag >= 0xde) end
    if tag >= 0xd9 then return readBytes(readInteger(2^(tag - 0xd9))) end
    error("Bad data format in input.")
  end

  function cmsgpack.unpack(packed)
    input, position = packed, 1
    local values, count = {}, 0
    while position <= #input do
      count = count + 1
      values[count] = readValue()
    end
    return unpack(values, 1, count)
  end
end
