# Enqueues and runs jobs with default settings: jobs.rb host port.
ENV['REDIS_URL'] ||= "redis://#{ARGV[0]}:#{ARGV[1]}/2"
require 'sidekiq'

def record(name, number) = File.write(File.join(ENV.fetch('JOBS_DIR'), name), "#{number}\n", mode: 'a')

# Job records that it ran.
class Job
  include Sidekiq::Worker

  def perform(number) = record('done', number)
end

unless Sidekiq.server?
  spawn(RbConfig.ruby, '-e', 'require "sidekiq/cli"; c = Sidekiq::CLI.instance; c.parse(ARGV); c.run', '--', '-r', File.expand_path(__FILE__))
  Integer(ENV.fetch('JOBS')).times do |number|
    Job.perform_async(number)
    record('sent', number)
    sleep 0.01
  rescue StandardError => e
    puts "not enqueued: #{number} #{e.message}"
  end
  record('sent', 'end')
  sleep
end
