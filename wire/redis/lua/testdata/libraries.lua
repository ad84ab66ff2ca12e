-- The libraries, coroutines and the collector.
local function list(...)
  local parts = {}
  for i = 1, select("#", ...) do parts[i] = tostring((select(i, ...))) end
  return table.concat(parts, " ")
end
local function is(want, ...) if list(...) ~= want then error("have " .. list(...) .. ", want " .. want, 2) end end

-- Numerals.
is("1000 0.5 255 8 nil nil nil nil inf", tonumber("1e3"), tonumber(".5"), tonumber("0xff"), tonumber("0x1p3"), tonumber(""), tonumber("1e"), tonumber("1_0"), tonumber("0x"), tonumber("1e999"))
is("255 35 nil 5", tonumber("ff", 16), tonumber("Z", 36), tonumber("2", 2), tonumber(101, 2))

-- Strings.
is("bc  c 97 98", ("abcd"):sub("2", 3), ("abc"):sub(3, 2), ("abc"):sub(-1), ("abc"):byte(1, 2))
is("\233A cba ababab", ("\233a"):upper(), ("abc"):reverse(), ("ab"):rep(3))
is("1.50|  -42|00ff|1e+20|0.0001|+3|a  |0x10|1.000000E+00|A|1.00", ("%.2f|%5d|%04x|%g|%g|%+i|%-3s|%#x|%E|%c|%#.3g"):format("1.5", -42.9, 255, 1e20, 1e-4, 3, "a", 16, 1, 65, 1))
is("1.0e+02|10.|0.00000|  1.5E-07|3.|0.50000000000000", ("%#.2g|%#.2g|%#g|%#9.2G|%#.g|%#.14g"):format(100, 9.99, 0, 1.5e-7, 3, 0.5))
is('"a\\"\\\n\\000"', ("%q"):format('a"\n\0'))
is("3 3", ("a.+b"):find("+", 1, true))
is("1 8 key 5 val", ("key=val;"):find("^(%a+)=()(.-);$"))
is("(a(b)) a-b_c ab", ("x(a(b))y"):match("%b()"), ("a-b_c"):match("[%w-_]+"), ("abab"):match("(..)%1"))
is("-a-b- 3", ("ab"):gsub("", "-"))
is("THE (quick) 2", ("the (quick)"):gsub("%f[%a]%a+", {the = "THE", quick = false}))
is("2 4 3 2", ("1 2 3"):gsub("%d", function(d) return ("x"):gsub("x", d * 2) end, 2))
do
  local words = ("a=1, b=2"):gmatch("(%w)=(%w)")
  is("a b 2", words(), words())
  is("", words())
end

-- Tables and their borders.
is("3 1 4 0", #{1, nil, 3}, #{1, nil, 3, nil}, #{nil, nil, nil, 4}, #{[1700000] = 1})
do
  local t = {1, 2, 3}
  t[#t] = nil
  is("2 1", table.remove(t), #t)
  table.insert(t, 1, "first")
  table.insert(t, "last")
  is("first,1,last 3 7.5", table.concat(t, ","), table.getn(t), table.maxn{[7.5] = 1})
  t = {}
  for i = 1, 100 do t[i * 37 % 101], t["k" .. i] = i, i end
  table.sort(t, function(a, b) return a > b end)
  is("100 100 1", #t, t[1], t[100])
  local seen = 0
  for key in pairs(t) do -- deleting is allowed, also across a collection
    t[key], seen = nil, seen + 1
    if seen % 50 == 0 then collectgarbage() end
  end
  is("200 nil", seen, next(t))
end

-- Mathematics, to the last bit.
is("3 15 true true", math.floor(math.log10(1000)), math.floor(math.log10(1e15)), 10 ^ 308 == 1e308, 10 ^ -5 == 1e-5)
is("2.5937424601000023 1.4142135623730951 2.7182818284590451 2.3025850929940459", ("%.17g %.17g %.17g %.17g"):format(1.1 ^ 10, 2 ^ 0.5, math.exp(1), math.log(10)))
is("-1 inf -8 -3 -0.5", math.fmod(-7, 3), math.huge, (-2) ^ 3, math.modf(-3.5))

-- Coroutines.
do
  local co
  co = coroutine.create(function(a)
    local function inner() return coroutine.yield(a, coroutine.status(co)) end
    local b, c = inner()
    is("normal", coroutine.wrap(function() return coroutine.status(co) end)())
    is("false attempt to yield across metamethod/C-call boundary", pcall(coroutine.yield))
    return b + c
  end)
  is("true 1 running", coroutine.resume(co, 1))
  is("true 5", coroutine.resume(co, 2, 3))
  is("dead nil false cannot resume dead coroutine", coroutine.status(co), coroutine.running(), coroutine.resume(co))
  is("false x", coroutine.resume(coroutine.create(function() error("x", 0) end)))
  local sum = 0
  for n in coroutine.wrap(function() for i = 1, 4 do coroutine.yield(i) end end) do sum = sum + n end
  is("10", sum)
  local get = coroutine.wrap(function() local v = {"outlives"} coroutine.yield(function() return v[1] end) end)()
  collectgarbage()
  is("outlives", get())
end

-- Weak tables.
do
  local kept = {}
  local keys, values = setmetatable({}, {__mode = "k"}), setmetatable({}, {__mode = "v"})
  ;(function() keys[{}], keys[kept], values[1], values[2], values.s = 1, 2, {}, kept, "s" .. 1 end)()
  collectgarbage()
  is("true nil nil true s1", next(keys) == kept, next(keys, kept), values[1], values[2] == kept, values.s)
end

-- Loading.
do
  local pieces, i = {"return ", "1 + ", 2}, 0
  is("3", load(function() i = i + 1 return pieces[i] end)())
  is([[nil [string "x ="]:1: unexpected symbol near '<eof>']], loadstring("x ="))
end
