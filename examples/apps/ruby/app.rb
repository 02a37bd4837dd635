require "sinatra/base"

class App < Sinatra::Base
  VERSION = File.read(File.join(__dir__, "VERSION"))

  before { content_type :txt }

  get("/version") { VERSION }

  post "/echo" do
    request.body.rewind
    request.body.read
  end

  %i[get post].each do |verb|
    public_send(verb, "/slow") do
      sleep 4
      VERSION
    end
  end
end
