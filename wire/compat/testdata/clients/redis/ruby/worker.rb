require 'sidekiq'

address = "redis://#{ENV.fetch('HOST')}:#{ENV.fetch('PORT')}/0"
Sidekiq.configure_client { |c| c.redis = { url: address } }
Sidekiq.configure_server do |c|
  c.redis = { url: address }
  c.options[:average_scheduled_poll_interval] = 1
end

# Adder pushes each sum onto the list "sums".
class Adder
  include Sidekiq::Worker
  sidekiq_options retry: 2
  sidekiq_retry_in { 0 }

  def perform(a, b)
    Sidekiq.redis { |r| raise 'the first time' if b == 9 && r.setnx('failed', 1) }
    Sidekiq.redis { |r| r.rpush('sums', a + b) }
  end
end
