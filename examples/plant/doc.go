// Command plant simulates the programs of the three scenario examples: workers that run until they are stopped,
// the data buses between them, and helpers that delay a start until a resource exists. It also has a web server
// and a load generator for the example of rolling restarts.
//
// The workers and buses append a line for each event to the file named by $JOURNAL, which shows the order in
// which the parts of an application started.
package main
