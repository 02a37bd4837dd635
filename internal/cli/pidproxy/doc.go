// Package pidproxy implements Supervisor's pidproxy program. It runs a command whose real server is another process,
// and forwards signals to the process named in a pid file. The entry point is [Main].
package pidproxy
