//! Decides who is told about an incident, with which message, and when.
//!
//! The modules follow the way of a message, and each imports only those above it.
//!
//! | Module | Job |
//! |---|---|
//! | [`routing`] | Which incidents a channel selects |
//! | [`reminder`] | The escalations and SLAs that time advances |
//! | [`record`] | What an Issue stores about its messages and alerts |
//! | [`silences`] | Which problems are kept quiet |
//! | [`pacing`] | When a channel gets its next request |
//! | [`events`] | What is new about an incident |
//! | [`texts`] | What a message says |
//! | [`pagers`] | Whether an alert must ring, and what is sent for that |
//! | [`outbox`] | Turns the events into stored deliveries |
//! | [`channels`] | Which channels are on, and the state that replicas share |
//! | [`warnings`] | Who learns that pages or alerts are refused |
//! | [`view`] | Who was told, or why nobody was |

pub mod channels;
pub mod events;
pub mod outbox;
pub mod pacing;
pub mod pagers;
pub mod record;
pub mod reminder;
pub mod routing;
pub mod silences;
pub mod texts;
pub mod view;
pub mod warnings;
