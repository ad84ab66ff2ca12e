# Enqueues and runs jobs with Sidekiq: see package redissentinel.
require 'sidekiq'

def path(name) = File.join(ENV.fetch('JOBS_DIR'), name)
def record(name, numbers) = File.write(path(name), "#{numbers.join("\n")}\n", mode: 'a')

sentinels = ENV.fetch('SENTINELS').split(',').map { |a| { host: a.split(':')[0], port: a.split(':')[1].to_i, password: ENV['SENTINEL_PASSWORD'] } }
where = ENV['SERVER'] ? { url: "redis://#{ENV['SERVER']}/2" } : { url: 'redis://mymaster/2', sentinels: sentinels }
Sidekiq.redis = where.merge(password: ENV['PASSWORD'])
Redis.silence_deprecations = true
Sidekiq.logger.level = Logger::WARN

# Job records that it ran.
class Job
  include Sidekiq::Worker

  def perform(number) = record('done', [number])
end

unless Sidekiq.server?
  spawn(RbConfig.ruby, '-e', 'require "sidekiq/cli"; c = Sidekiq::CLI.instance; c.parse(ARGV); c.run', '--', '-r', File.expand_path(__FILE__))
  sent = last = 0
  loop do
    sleep 0.05
    numbers = Array.new([100, File.size(path('wanted')) - sent].min) { last += 1 }
    next if numbers.empty?

    Sidekiq::Client.push_bulk('class' => Job, 'args' => numbers.map { |number| [number] })
    record('sent', numbers)
    sent += numbers.size
  rescue StandardError => e
    puts "not enqueued: #{e.message}"
  end
end
