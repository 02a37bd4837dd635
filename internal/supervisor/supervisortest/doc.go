// Package supervisortest gives tests a real Supervisor that runs real child processes in a temporary directory. Call
// [Main] from TestMain, and create the Supervisor with [New].
package supervisortest
