//! Enums whose variants have a word in flags, metrics or responses.

/// Declares an enum together with the list of its variants and their words. The method for the word
/// is `as_str`, or follows the name: `pub enum Risk: name { … }`.
#[macro_export]
macro_rules! words {
    ($(#[$meta:meta])* pub enum $name:ident { $($variants:tt)+ }) => {
        $crate::words! { $(#[$meta])* pub enum $name: as_str { $($variants)+ } }
    };
    ($(#[$meta:meta])* pub enum $name:ident: $method:ident {
        $($(#[$variant_meta:meta])* $variant:ident = $word:literal,)+
    }) => {
        $(#[$meta])*
        pub enum $name {
            $($(#[$variant_meta])* $variant,)+
        }

        impl $name {
            pub const ALL: [Self; [$($word),+].len()] = [$(Self::$variant),+];

            pub const fn $method(self) -> &'static str {
                match self {
                    $(Self::$variant => $word,)+
                }
            }
        }
    };
}
