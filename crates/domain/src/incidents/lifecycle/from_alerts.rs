//! Opens, joins and resolves the incidents of alerts.

pub mod anomaly;
pub mod evidence;
pub mod instance;
pub mod intake;
pub mod lifecycle;
