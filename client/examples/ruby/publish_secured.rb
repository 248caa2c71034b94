# ruby -I target publish_secured.rb SERVER TOPIC KEY VALUE...   publishes to a secured cluster.
require 'google/protobuf/well_known_types'
require 'google/rpc/error_details_pb'
require 'flotilla/v1/producer_service_services_pb'

server, topic, key, *values = ARGV
tls = GRPC::Core::ChannelCredentials.new # trusts the CA in GRPC_DEFAULT_SSL_ROOTS_FILE_PATH
token = ENV.fetch('FLOTILLA_TOKEN')
user = GRPC::Core::CallCredentials.new(proc { { authorization: "Bearer #{token}" } })
producer = Flotilla::V1::ProducerService::Stub.new(server, tls.compose(user))
events = values.map { |value| Flotilla::V1::Event.new(key: key, value: value) }
request = Flotilla::V1::PublishRequest.new(topic: topic, events: events)
begin
  # Returns the events' positions, in order, once a majority has them on disk.
  answer = producer.publish(request, deadline: Time.now + 10)
  answer.positions.each { |position| puts "#{topic}-#{position.partition}@#{position.offset}" }
rescue GRPC::BadStatus => e
  # The reason, from the error catalogue, is for programs; the message is for people.
  detail = e.to_rpc_status&.details&.find { |any| any.is(Google::Rpc::ErrorInfo) }
  abort [detail&.unpack(Google::Rpc::ErrorInfo)&.reason, e.details].compact.join(' ')
end
