//! The tools that agents call through the Model Context Protocol.
