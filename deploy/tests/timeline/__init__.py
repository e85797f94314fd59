"""One application on the real node, in which ordinary events happen one after another."""
