# Exercises typical uses of redis-rb and Sidekiq: check.rb host port. It prints the answers.
ENV['HOST'], ENV['PORT'] = ARGV
require 'redis'
require_relative 'worker'

r = Redis.new(host: ARGV[0], port: ARGV[1].to_i)
r.flushall
def say(what, *answers) = puts("#{what}: #{answers.inspect}")

say 'set', r.set('name', 'panda', ex: 100), r.get('name'), r.set('name', 'x', nx: true)
say 'hash', r.hset('user', 'name', 'Ann', 'age', 3), r.hgetall('user')
say 'zset', r.zadd('z', [[1.5, 'a'], [2, 'b']]), r.zrange('z', 0, -1, with_scores: true)
say 'exec', r.multi { |t| t.incr('n'); t.get('n') }
say 'pipeline', r.pipelined { |t| t.incr('n'); t.lpush('l', %w[a b]) }
say 'script', r.eval('return {KEYS[1], ARGV[1], 3}', ['k'], ['v'])
say 'blpop', r.blpop('l', timeout: 1), r.blpop('nothing', timeout: 0.1)

r.flushall
server = spawn(RbConfig.ruby, Gem.bin_path('sidekiq', 'sidekiq'), '-r', "#{__dir__}/worker.rb", '-c', '3', out: File::NULL)
at_exit { Process.kill('TERM', server); Process.wait(server) }
5.times { |i| Adder.perform_async(i, 1) }
Adder.perform_in(0.5, 10, 1)
Adder.perform_async(10, 9) # fails once
Sidekiq::Client.push_bulk('class' => Adder, 'args' => [[20, 1], [20, 2]])
sums = 9.times.map { r.blpop('sums', timeout: 50)&.last.to_i }
say 'sidekiq', sums.sort
require 'sidekiq/api'
say 'left', Sidekiq::Queue.new.size, Sidekiq::ScheduledSet.new.size, Sidekiq::RetrySet.new.size, Sidekiq::DeadSet.new.size
