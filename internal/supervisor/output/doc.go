// Package output merges the logs of many processes by the time at which the daemon read each line. Logs.Each
// reads stored output, and Follower streams live output.
//
// Only one file is open at a time, regardless of the number of logs. Memory use is bounded: at most 16 MiB of
// buffered lines, about 100 KB of decompressor state for each of up to 256 compressed files, and the result of
// a query for the newest lines.
package output
