port ENV.fetch("PORT", 9292), "127.0.0.1"
workers 2
preload_app!
