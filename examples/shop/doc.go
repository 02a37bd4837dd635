// Command shop is the sample application of the quickstart example. It has a database of orders, a loader that
// fills the database once, workers that process the orders, and a web page that shows their progress. Each of
// them is a subcommand. The database can also simulate customers that keep ordering.
package main
