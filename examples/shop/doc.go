// Command shop is the sample application of the quickstart example. It has a database of orders, a loader that
// fills the database once, workers that process the orders, and a web page that shows their progress. Supvisors
// runs each of them as a separate program.
package main
