//! The part of `opsdeck_api::phrase!` that reads the template, which `macro_rules!` cannot do.

use proc_macro::TokenStream;
use quote::{ToTokens as _, quote};
use syn::{
    Error, Expr, Ident, LitStr, Token,
    parse::{ParseStream, Parser as _},
};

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
