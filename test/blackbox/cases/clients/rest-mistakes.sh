#!/bin/bash
# A new user makes mistakes with curl at a node's port. Each response keeps its status, and gives the next step.
# needs: curl
. "$(dirname "$0")/../lib.bash"
conf <<<$'[inet_http_server]\nport=127.0.0.1:28840\nusername=ann\npassword=secret'
up
ask() { curl -s --noproxy '*' -w ' %{http_code}' -u ann:secret "http://127.0.0.1:28840$1" "${@:2}"; }
ends_with 0 'curl -u .* 401$' ask /supervisor/getState -H Authorization:
ends_with 0 'curl -X POST.* 405$' ask /supervisor/stopAllProcesses
ends_with 0 'GET /supervisor/getState.* 404$' ask /supervisor/state
ends_with 0 'JSON array.* 400$' ask /rpc/supervisor.stopProcess -d name=web
ends_with 0 'apis=device.* 404$' ask /v1/device
ends_with 0 'apis=agent.* 400$' ask /node -d '{}'
ends_with 0 '/swagger/.* 404$' ask /api/processes
ends_with 0 '/swagger/.* 400$' ask /RPC2
ends_with 0 '/swagger/.* 400$' ask /RPC2 -d '{"method": "supervisor.getState"}'
right "each mistake gets its next step"
