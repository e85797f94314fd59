//! The macros that `macro_rules!` cannot express.

use proc_macro::TokenStream;
use quote::{ToTokens as _, quote};
use syn::{
    Error, Expr, Field, Ident, ItemStruct, LitStr, Token,
    parse::{ParseStream, Parser as _},
};

/// Derives a `Debug` that prints only the fields marked `#[shown]`, for structs with credentials or
/// with fields that lack `Debug`.
#[proc_macro_derive(OpaqueDebug, attributes(shown))]
pub fn opaque_debug(input: TokenStream) -> TokenStream {
    let item = syn::parse_macro_input!(input as ItemStruct);
    let is_shown = |field: &&Field| field.attrs.iter().any(|attribute| attribute.path().is_ident("shown"));
    let shown = item.fields.iter().filter(is_shown).map(|field| &field.ident);
    let name = &item.ident;
    let (parameters, arguments, bounds) = item.generics.split_for_impl();
    TokenStream::from(quote! {
        impl #parameters ::core::fmt::Debug for #name #arguments #bounds {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                f.debug_struct(stringify!(#name)) #(.field(stringify!(#shown), &self.#shown))* .finish_non_exhaustive()
            }
        }
    })
}

/// The part of `opsdeck_api::phrase!` that reads the template.
/// Turns `"{name} has {}", count` into `("{} has {}", vec![name.to_argument(), …])`.
#[proc_macro]
pub fn split_template(input: TokenStream) -> TokenStream {
    split
        .parse(input)
        .unwrap_or_else(|error| error.into_compile_error().into())
}

fn split(input: ParseStream<'_>) -> syn::Result<TokenStream> {
    let literal: LitStr = input.parse()?;
    let text = literal.value();
    let invalid = || Error::new(literal.span(), "expected {}, {name} or {name:format}");
    let mut parts = text.split('{');
    let mut template = parts.next().unwrap_or_default().to_owned();
    let mut arguments = Vec::new();
    for part in parts {
        let (placeholder, rest) = part.split_once('}').ok_or_else(invalid)?;
        let (name, format) = placeholder.split_once(':').unwrap_or((placeholder, ""));
        let value = if name.is_empty() {
            input.parse::<Token![,]>()?;
            input.parse::<Expr>()?.into_token_stream()
        } else {
            // With the span of the literal, the name is resolved in the scope of the caller.
            Ident::new(name, literal.span()).into_token_stream()
        };
        arguments.push(match format {
            "" => quote!((#value).to_argument()),
            "tr" => quote!((#value).to_translated_argument()),
            _ => quote!(format!(concat!("{:", #format, "}"), #value).to_argument()),
        });
        template.extend(["{}", rest]);
    }
    if arguments.is_empty() {
        // A slot tells a constant text from a quote with the same words.
        return Ok(quote!(("{}", vec![#template.to_translated_argument()])).into());
    }
    Ok(quote!((#template, vec![#(#arguments),*])).into())
}
