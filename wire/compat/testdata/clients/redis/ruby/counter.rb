# Increments a counter through Sentinel with redis-rb (see package redissentinel): counter.rb name.
require 'redis'

sentinels = ENV.fetch('SENTINELS').split(',').map { |a| { host: a.split(':')[0], port: a.split(':')[1].to_i, password: ENV['SENTINEL_PASSWORD'] } }
master, replica = %i[master slave].map { |role| Redis.new(url: 'redis://mymaster', sentinels: sentinels, role: role, password: ENV['PASSWORD']) }
loop do
  sleep 0.1
  replica.get(ARGV[0])
  master.incr(ARGV[0])
rescue Redis::BaseError => e
  warn e.message
end
